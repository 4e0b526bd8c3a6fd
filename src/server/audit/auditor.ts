// SPDX-License-Identifier: Apache-2.0

import { KVService, ResponseHeader, WatchRequest } from "../../api/gen/etcdserverpb.ts";
import { GrpcCode, type RpcError } from "../../api/rpc-errors.ts";
import { encodeText } from "../../base/byte-text.ts";
import { prefixEnd, ZERO_BYTE } from "../../base/prefix-end.ts";
import { WireError, WireReader } from "../../base/wire-reader.ts";
import type { ApplyResult } from "../../core/apply/index.ts";
import { type Keys, overlap, textField } from "../../core/audit/index.ts";
import type { MvccStore } from "../../core/mvcc/index.ts";
import type { AuditConfig } from "../config/index.ts";
import { type Access, type Methods, refusalStatus, wrapped } from "../grpc/index.ts";
import type {
  CallInfo,
  StreamCall,
  StreamHandler,
  StreamListener,
  UnaryHandler,
} from "../h2/index.ts";
import type { Refusal } from "../replica/index.ts";
import type { AuditLog } from "./audit-log.ts";
import { AuditedCall } from "./audited-call.ts";
import { resultOf, safeText } from "./failure.ts";
import { leaseEndSubject, readSubject } from "./key-subjects.ts";
import type { Outcome, Subject } from "./subject.ts";
import { callSubject, type Describe, subjectTable } from "./subjects.ts";

const REJECTED =
  "etcdx: request rejected: this member cannot write its audit log (see --audit-log-on-failure)";

export interface AuditorOptions {
  readonly config: Pick<AuditConfig, "readPrefixes" | "onFailure">;
  readonly log: Pick<AuditLog, "add" | "isWritable">;
  readonly access: Pick<Access, "isEnabled" | "caller" | "range">;
  readonly store: Pick<MvccStore, "listOfLease">;
  readonly isUser: (name: string) => boolean;
}

/** Records the calls of the methods that it wraps. */
export class Auditor {
  /** Requests that were rejected because they could not be recorded. */
  rejected = 0;
  readonly #options: AuditorOptions;
  readonly #reads: readonly Keys[];
  readonly #subjects: ReadonlyMap<string, Describe>;

  constructor(options: AuditorOptions) {
    this.#options = options;
    this.#reads = options.config.readPrefixes
      .map(encodeText)
      .map((key) => ({ key, rangeEnd: prefixEnd(key) }));
    this.#subjects = subjectTable({ ...options, isAudited: this.#isAudited });
  }

  /** Goes outside the gate, to see its denials. */
  audited(methods: Methods): Methods {
    return wrapped(methods, this.#unary.bind(this), this.#stream.bind(this));
  }

  /** Records new watchers. Goes inside the gate, which holds a stream until its token is known. */
  watched(handler: StreamHandler): StreamHandler {
    return (call) =>
      // Clients create their watchers again after this code.
      this.#screened(call, handler(call), GrpcCode.unavailable, (message) => {
        const request = wellFormed(WatchRequest.decode, message)?.createRequest;
        if (request === undefined) return true;
        const { key, rangeEnd } = request;
        const keys = { key: key.length > 0 ? key : ZERO_BYTE, rangeEnd };
        const subject = readSubject("watch", keys, this.#isAudited);
        const denial = this.#options.access.range(call, keys);
        if (denial === undefined && this.#rejects(subject)) return false;
        this.#record(call, subject, "", { result: denial ? "denied" : "ok" }, denial);
        return true;
      });
  }

  /** This member, as leader, has proposed the revoke of an expired lease. */
  readonly expired = (id: bigint, end: ApplyResult | Refusal): void => {
    const subject = leaseEndSubject("lease.expire", id, this.#options.store);
    if (typeof end !== "string") {
      if (end.kind === "leaseRevoke") this.#write("", subject, { result: "ok", applied: end });
    } else if (resultOf(refusalStatus[end]) === "unknown") {
      this.#write("", subject, { result: "unknown" }, refusalStatus[end]);
    }
  };

  readonly #isAudited = (keys: Keys): boolean => this.#reads.some((each) => overlap(each, keys));

  #describer(path: string): Describe {
    const unknown = callSubject(path);
    const describe = this.#subjects.get(path);
    if (describe === undefined) return () => unknown;
    return (message) => wellFormed(describe, message) ?? unknown;
  }

  #unary(path: string, handler: UnaryHandler): UnaryHandler {
    const { access } = this.#options;
    const describe = this.#describer(path);
    const isOnlyDenied = path === KVService.range.path && this.#reads.length === 0;
    return (call, message) => {
      if (isOnlyDenied && !access.isEnabled) return handler(call, message);
      const subject = describe(message);
      if (this.#rejects(subject)) return call.fail(GrpcCode.resourceExhausted, REJECTED);
      // Now, because the request may invalidate its own token.
      const user = subject.kind === "write" ? access.caller(call).username : "";
      handler(new AuditedCall(call, subject, user, this.#record), message);
    };
  }

  /** A stream is recorded when its first response is sent: it may never end. */
  #stream(path: string, handler: StreamHandler): StreamHandler {
    const describe = this.#describer(path);
    const unknown = callSubject(path);
    return (call) => {
      let subject = unknown;
      let isRecorded = false;
      call.observe({
        sent: () => {
          if (!isRecorded) this.#record(call, subject, "", { result: "ok" });
          isRecorded = true;
        },
        ended: (code, message) => {
          if (code === GrpcCode.ok || message === REJECTED) return;
          const error = { code, message };
          const result = resultOf(error) === "denied" ? "denied" : "failed";
          if (!isRecorded || result === "denied")
            this.#record(call, subject, "", { result }, error);
        },
      });
      const listener = handler(call);
      if (!this.#subjects.has(path)) return listener;
      return this.#screened(call, listener, GrpcCode.resourceExhausted, (message) => {
        subject = describe(message);
        return !this.#rejects(subject);
      });
    };
  }

  /** Ends the stream at the first request that is not admitted. */
  #screened(
    call: StreamCall,
    listener: StreamListener,
    code: number,
    admits: (message: Uint8Array) => boolean,
  ): StreamListener {
    const { onUnreadable } = listener;
    return {
      onMessage: (message) => {
        if (call.ended || admits(message)) return listener.onMessage(message);
        listener.onCancel("cancelled");
        call.fail(code, REJECTED);
      },
      onHalfClose: () => listener.onHalfClose(),
      onCancel: (reason) => listener.onCancel(reason),
      onDrain: () => listener.onDrain?.(),
      ...(onUnreadable && { onUnreadable: onUnreadable.bind(listener) }),
    };
  }

  #rejects({ kind, isEssential }: Subject): boolean {
    const { config, log } = this.#options;
    if (config.onFailure !== "reject" || kind === "other" || isEssential || log.isWritable) {
      return false;
    }
    this.rejected++;
    return true;
  }

  readonly #record = (
    call: CallInfo,
    subject: Subject,
    knownUser: string,
    outcome: Outcome,
    error?: RpcError,
  ): void => {
    if (subject.kind === "other" && outcome.result !== "denied") return;
    // A token of another member may have become known only after the call began.
    const user = subject.user ?? (knownUser || this.#options.access.caller(call).username);
    const { certificateName, peerAddress } = call;
    const caller =
      (user === "" ? "" : textField("user", user)) +
      (certificateName ? textField("certificate", certificateName) : "") +
      textField("address", peerAddress);
    this.#write(caller, subject, outcome, error);
  };

  #write(caller: string, subject: Subject, outcome: Outcome, error?: RpcError): void {
    const revision = revisionOf(outcome);
    const end =
      `${revision > 0 ? `,"revision":${revision}` : ""},"result":"${outcome.result}"` +
      (error === undefined ? "" : textField("error", safeText(error)));
    for (const line of subject.lines(outcome)) this.#options.log.add(caller + line + end);
  }
}

/** The handler rejects a malformed request. */
function wellFormed<T>(decode: (message: Uint8Array) => T, message: Uint8Array): T | undefined {
  try {
    return decode(message);
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}

const HEADER_TAG = (1 << 3) | 2;

/** The store's revision after the request; 0 if it is not known. */
function revisionOf({ applied, response }: Outcome): number {
  if (applied !== undefined) {
    if ("revision" in applied) return applied.revision;
    return "storeRevision" in applied ? applied.storeRevision : 0;
  }
  if (response?.[0] !== HEADER_TAG) return 0;
  const reader = new WireReader(response);
  reader.uint32();
  return ResponseHeader.read(reader.nested()).revision;
}
