// SPDX-License-Identifier: Apache-2.0

import { isUtf8 } from "node:buffer";
import {
  AuthService,
  ClusterService,
  KVService,
  MaintenanceService,
  RangeRequest,
} from "../../api/gen/etcdserverpb.ts";
import { GrpcCode, type RpcError, rpcErrors } from "../../api/rpc-errors.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { KEYS_WITHHELD } from "../../base/observer.ts";
import { isUnreadable } from "../../core/backend/index.ts";
import type {
  CallInfo,
  StreamCall,
  StreamHandler,
  StreamListener,
  UnaryCall,
  UnaryHandler,
} from "../h2/index.ts";
import { HeldStream } from "../h2/index.ts";
import type { Access, CallIdentity } from "./auth/access.ts";
import { needOf } from "./auth/auth-requirement.ts";
import { refusalStatus } from "./error-status.ts";
import { failing } from "./failed-work.ts";
import { malformedRequest } from "./malformed.ts";
import { type Methods, refuse, wrapped } from "./service.ts";

const CALLER = "grpc/gate.ts";
/** Calls that wait until their token can be checked; further ones fail. */
export const UNJUDGED_MAX = 1000;

/** Methods that propose an entry which etcd 3.4 panics on, or applies with an empty password. */
const NEEDS_3_5: ReadonlySet<string> = new Set(
  [
    AuthService.authStatus,
    AuthService.userAdd,
    AuthService.userChangePassword,
    MaintenanceService.downgrade,
  ].map(({ path }) => path),
);

/** What an observer serves in addition to a learner's methods. None of them makes it propose. */
const FOR_OBSERVERS: ReadonlySet<string> = new Set(
  [
    AuthService.authenticate,
    ClusterService.memberList,
    MaintenanceService.defragment,
    MaintenanceService.hashKV,
  ].map(({ path }) => path),
);

/** The methods of a learner that return keys. */
const WITH_KEYS = [KVService.range.path, MaintenanceService.snapshot.path];
const WITHHELD: RpcError = {
  code: GrpcCode.permissionDenied,
  message: `etcdx: this observer serves no keys or snapshots, ${KEYS_WITHHELD}`,
};

/** The methods whose results depend on the member's keys. */
const READS_KEYS =
  /^\/(etcdserverpb\.(KV\/|Watch\/|Maintenance\/Snapshot$)|v3lockpb\.|v3electionpb\.)/;

export interface GateDependencies {
  readonly access: Access;
  readonly hasLeader: () => boolean;
  readonly isLearner: () => boolean;
  readonly isObserver?: boolean;
  /** Whether an observer's port may accept clients that the voters reject. */
  readonly withholdsKeys?: (call: CallInfo) => boolean;
  /** False while any key of the store may be wrong. */
  readonly servesKeys?: () => boolean;
  /** Whether a member may still run etcd 3.4. */
  readonly mayHave34Members: () => boolean;
  /** Called for each call, with the client's version. */
  readonly called: (type: "unary" | "stream", version: string | undefined) => void;
  /** Called for a call that has failed at an unreadable page of the store. */
  readonly readFailed?: (error: Error) => void;
  readonly logger: Logger;
}

export const IGNORE: StreamListener = { onMessage() {}, onHalfClose() {}, onCancel() {} };

/**
 * Checks every call before its handler runs, in etcd's order: whether a learner serves it, the
 * client's version, whether it requires a leader, and the caller's permissions.
 */
export class Gate {
  readonly #dependencies: GateDependencies;
  #unjudged = 0;

  constructor(dependencies: GateDependencies) {
    this.#dependencies = dependencies;
  }

  guarded(methods: Methods): Methods {
    return wrapped(methods, this.#unary.bind(this), this.#stream.bind(this));
  }

  #unary(path: string, handler: UnaryHandler): UnaryHandler {
    const checked: UnaryHandler = (call, message) => {
      const refusal = this.#refusal(call, "unary", () => isForLearners(path, message));
      if (refusal !== undefined) refuse(call, refusal);
      else if (this.#dependencies.access.isEnabled) this.#judge(call, message, handler);
      else handler(call, message);
    };
    // The checks decode requests too.
    return (call, message) => this.#run(call, message, checked);
  }

  /** A request that does not decode ends the call with gRPC's own text. */
  #run(call: UnaryCall, message: Uint8Array, handler: UnaryHandler): void {
    try {
      handler(call, message);
    } catch (error) {
      if (!isUnreadable(error)) return refuse(call, malformedRequest(error));
      this.#dependencies.readFailed?.(error);
      refuse(call, refusalStatus.unreadable);
    }
  }

  #judge(call: UnaryCall, message: Uint8Array, handler: UnaryHandler): void {
    const { access } = this.#dependencies;
    const needed = needOf(call.path);
    const need = typeof needed === "function" ? needed(message) : needed;
    const refusal = access.refusal(call, need);
    call.observe({ ended: (code) => this.#tellDenied(call, code) });
    if (refusal === undefined) return handler(call, message);
    const judged = refusal === rpcErrors.invalidAuthToken ? this.#judged(call) : undefined;
    if (judged === undefined) return refuse(call, refusal);
    // The message's memory is reused after this call.
    const kept = Buffer.from(message);
    judged
      .then(() => {
        if (call.ended) return call.release();
        const late = access.refusal(call, need);
        if (late === undefined) this.#run(call, kept, handler);
        else refuse(call, late);
      })
      .catch(failing(call, this.#dependencies.logger));
  }

  /** The caller's error does not name its user, who may come from a certificate unnoticed. */
  #tellDenied(call: UnaryCall, code: number): void {
    if (code !== GrpcCode.permissionDenied) return;
    const { access, logger } = this.#dependencies;
    const fields = { ...access.describe(call), method: call.path, "remote-addr": call.peerAddress };
    logger.log("warn", CALLER, "the user's roles do not allow a call", fields);
  }

  #stream(path: string, handler: StreamHandler): StreamHandler {
    const need = needOf(path);
    const open = (call: StreamCall): StreamListener => {
      const refusal = this.#dependencies.access.refusal(
        call,
        typeof need === "function" ? "root" : need,
      );
      return refusal === undefined ? handler(call) : fail(call, refusal);
    };
    return (call) => {
      const { access } = this.#dependencies;
      const refusal = this.#refusal(
        call,
        "stream",
        () => path === MaintenanceService.snapshot.path,
      );
      if (refusal !== undefined) return fail(call, refusal);
      if (!access.isEnabled) return handler(call);
      const judged = this.#judged(call);
      if (judged === undefined) return open(call);
      const held = new HeldStream(call);
      judged.then(() => held.open(open)).catch(failing(call, this.#dependencies.logger));
      return held;
    };
  }

  #refusal(
    call: CallInfo,
    type: "unary" | "stream",
    servesLearner: () => boolean,
  ): RpcError | undefined {
    const { isObserver, isLearner, withholdsKeys, servesKeys } = this.#dependencies;
    if (servesKeys?.() === false && READS_KEYS.test(call.path)) return refusalStatus.unreadable;
    const isLimited = isObserver ? !FOR_OBSERVERS.has(call.path) : isLearner();
    if (isLimited && !servesLearner()) return rpcErrors.notSupportedForLearner;
    if (isObserver && WITH_KEYS.includes(call.path) && withholdsKeys?.(call)) return WITHHELD;
    if (NEEDS_3_5.has(call.path) && this.#dependencies.mayHave34Members())
      return rpcErrors.notCapable;
    const version = call.metadata.get("client-api-version");
    // Header values have one character per byte.
    if (version !== undefined && !isUtf8(Buffer.from(version, "latin1")))
      return rpcErrors.invalidClientAPIVersion;
    this.#dependencies.called(type, version);
    return wantsLeader(call) && !this.#dependencies.hasLeader() ? rpcErrors.noLeader : undefined;
  }

  /**
   * Resolves when a token can be checked; undefined if it can be now, or if too many calls wait.
   */
  #judged(call: CallInfo): Promise<void> | undefined {
    if (this.#unjudged >= UNJUDGED_MAX) return undefined;
    const judged = this.#dependencies.access.judged(call);
    if (judged === undefined) return undefined;
    this.#unjudged++;
    const over = (): void => {
      this.#unjudged--;
    };
    return judged.then(over, over);
  }
}

function fail(call: StreamCall, { code, message }: RpcError): StreamListener {
  call.fail(code, message);
  return IGNORE;
}

/** Whether the client wants an error, not silence, while there is no leader. */
export function wantsLeader({ metadata }: CallIdentity): boolean {
  return metadata.get("hasleader") === "true";
}

/** Whether a learner serves this call: its status, etcdx's extensions, and serializable reads. */
function isForLearners(path: string, message: Uint8Array): boolean {
  if (path === MaintenanceService.status.path || path.startsWith("/etcdx.")) return true;
  return path === KVService.range.path && RangeRequest.decode(message).serializable;
}
