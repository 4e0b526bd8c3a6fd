// SPDX-License-Identifier: Apache-2.0

import {
  DowngradeRequest_DowngradeAction as DowngradeAction,
  DowngradeRequest,
  DowngradeResponse,
  type ResponseHeader,
} from "../../../api/gen/etcdserverpb.ts";
import { DowngradeInfoSetRequest } from "../../../api/gen/membershippb.ts";
import type { Init } from "../../../api/message-codec.ts";
import { GrpcCode, type RpcError, rpcErrors } from "../../../api/rpc-errors.ts";
import type { Logger } from "../../../base/contracts/logger.ts";
import {
  type ClusterMembership,
  type DowngradeRefusal,
  parseTarget,
  refusedDowngrade,
} from "../../../core/membership/index.ts";
import type { UnaryCall } from "../../h2/index.ts";
import type { ReplicaHandle } from "../../replica/index.ts";
import { refusalStatus } from "../error-status.ts";
import { refuse } from "../service.ts";

const CALLER = "grpc/maintenance/downgrade.ts";
const UNKNOWN_METHOD: RpcError = {
  code: GrpcCode.unknown,
  message: "etcdserver: unknown method",
};

const refusals: Readonly<Record<DowngradeRefusal, RpcError>> = {
  undecided: rpcErrors.clusterVersionUnavailable,
  wrongTarget: rpcErrors.invalidDowngradeTargetVersion,
  underWay: rpcErrors.downgradeInProcess,
};

export interface DowngradeOptions {
  readonly replica: ReplicaHandle;
  readonly membership: Pick<ClusterMembership, "clusterVersion" | "downgrade">;
  readonly header: () => Init<ResponseHeader>;
  readonly logger: Logger;
}

/**
 * `Maintenance.Downgrade`: prepares the cluster for members of the previous release. It reads
 * linearizably, so any member can handle it.
 */
export class DowngradeMethod {
  readonly #options: DowngradeOptions;

  constructor(options: DowngradeOptions) {
    this.#options = options;
  }

  readonly handle = (call: UnaryCall, message: Uint8Array): void => {
    const { action, version } = DowngradeRequest.decode(message);
    switch (action) {
      case DowngradeAction.VALIDATE:
        return this.#validate(version, {
          passed: () => this.#answer(call),
          refused: (error) => refuse(call, error),
        });
      case DowngradeAction.ENABLE:
        return this.#enable(call, version);
      case DowngradeAction.CANCEL:
        return this.#cancel(call);
      default:
        return refuse(call, UNKNOWN_METHOD);
    }
  };

  /** `passed` gets the target in the log's form. */
  #validate(
    version: string,
    waiter: { passed(target: string): void; refused(error: RpcError): void },
  ): void {
    const target = parseTarget(version);
    if (target === undefined) return waiter.refused(rpcErrors.wrongDowngradeVersionFormat);
    this.#options.replica.read({
      serve: () => {
        const refusal = refusedDowngrade(this.#options.membership, target);
        if (refusal === undefined) waiter.passed(target);
        else waiter.refused(refusals[refusal]);
      },
      unserved: (reason) => waiter.refused(refusalStatus[reason]),
    });
  }

  #enable(call: UnaryCall, version: string): void {
    const refused = (error: RpcError): void => {
      this.#warn("reject downgrade request", error);
      refuse(call, error);
    };
    const passed = (ver: string): void => this.#propose(call, { enabled: true, ver }, refused);
    this.#validate(version, { passed, refused });
  }

  /** If no downgrade is in progress, etcd reports it only in its log. */
  #cancel(call: UnaryCall): void {
    const refused = (error: RpcError): void => {
      this.#warn("failed to cancel downgrade", error);
      refuse(call, error);
    };
    this.#options.replica.read({
      serve: () => {
        if (this.#options.membership.downgrade.enabled) {
          return this.#propose(call, { enabled: false }, refused);
        }
        this.#warn("failed to cancel downgrade", rpcErrors.noInflightDowngrade);
        this.#answer(call);
      },
      unserved: (reason) => refused(refusalStatus[reason]),
    });
  }

  #propose(
    call: UnaryCall,
    change: Init<DowngradeInfoSetRequest>,
    refused: (error: RpcError) => void,
  ): void {
    const { replica } = this.#options;
    const message = DowngradeInfoSetRequest.encode(change);
    replica.propose(replica.prepare("downgradeInfoSet", message), {
      get isUnwanted() {
        return call.ended;
      },
      applied: () => this.#answer(call),
      unserved: (reason) => refused(refusalStatus[reason]),
    });
  }

  #answer(call: UnaryCall): void {
    if (call.ended) return call.release();
    const { membership, header } = this.#options;
    const [major = "", minor = ""] = (membership.clusterVersion ?? "").split(".");
    call.respond(DowngradeResponse.encode({ header: header(), version: `${major}.${minor}` }));
  }

  #warn(text: string, { message }: RpcError): void {
    this.#options.logger.log("warn", CALLER, text, { error: message });
  }
}
