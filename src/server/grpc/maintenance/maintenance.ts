// SPDX-License-Identifier: Apache-2.0

import {
  AlarmResponse,
  DefragmentRequest,
  DefragmentResponse,
  MaintenanceService as Descriptors,
  HashKVRequest,
  HashKVResponse,
  HashRequest,
  HashResponse,
  MoveLeaderRequest,
  MoveLeaderResponse,
  StatusRequest,
  StatusResponse,
} from "../../../api/gen/etcdserverpb.ts";
import { GrpcCode, type RpcError, rpcErrors } from "../../../api/rpc-errors.ts";
import { ETCD_VERSION } from "../../../api/versions.ts";
import type { Clock } from "../../../base/contracts/clock.ts";
import type { Logger } from "../../../base/contracts/logger.ts";
import { errorText } from "../../../base/error-text.ts";
import { invariant } from "../../../base/invariant.ts";
import type { AlarmSet } from "../../../core/alarm/index.ts";
import { appearsAsLearner, type ClusterMembership } from "../../../core/membership/index.ts";
import type { UnaryCall } from "../../h2/index.ts";
import type { ReplicaHandle } from "../../replica/index.ts";
import type { Access } from "../auth/access.ts";
import { failing } from "../failed-work.ts";
import { proposeFor } from "../propose.ts";
import { responseHeader } from "../response-header.ts";
import { refuse, type UnaryMethods } from "../service.ts";
import { describeAlarm } from "./describe-alarm.ts";
import { DowngradeMethod } from "./downgrade.ts";
import type { HashJobs, HashWaiter } from "./hash-jobs.ts";
import type { Storage } from "./storage.ts";

const TRANSFER_TIMEOUT: RpcError = {
  code: GrpcCode.unknown,
  message: "etcdserver: request timed out, leader transfer took too long",
};

export interface MaintenanceOptions {
  readonly clock: Clock;
  readonly replica: ReplicaHandle;
  readonly access: Access;
  readonly storage: Storage;
  readonly alarms: AlarmSet;
  readonly membership: ClusterMembership;
  readonly hashes: HashJobs;
  /** Resolves with true once this member's WAL has the applied entries, and with false after a timeout. */
  readonly whenStored: () => Promise<boolean>;
  /** Transfers the leadership; false if the other member does not lead in time. */
  readonly transferLeader: (target: bigint) => Promise<boolean>;
  readonly logger: Logger;
}

/** `etcdserverpb.Maintenance`: status, alarms and the hash of the key space. */
export class MaintenanceService {
  readonly #options: MaintenanceOptions;

  constructor(options: MaintenanceOptions) {
    this.#options = options;
  }

  methods(): UnaryMethods {
    const downgrade = new DowngradeMethod({ ...this.#options, header: () => this.#header() });
    return new Map([
      [Descriptors.downgrade.path, downgrade.handle],
      [Descriptors.status.path, this.#status],
      [Descriptors.hash.path, this.#hash],
      [Descriptors.hashKV.path, this.#hashKv],
      [Descriptors.alarm.path, this.#alarm],
      [Descriptors.defragment.path, this.#defragment],
      [Descriptors.moveLeader.path, this.#moveLeader],
    ]);
  }

  #header() {
    const { replica } = this.#options;
    return responseHeader(replica, replica.store.currentRevision);
  }

  readonly #status = (call: UnaryCall, message: Uint8Array): void => {
    StatusRequest.decode(message);
    const { replica, storage, alarms, membership } = this.#options;
    const status = replica.status();
    const response = StatusResponse.encode({
      header: this.#header(),
      version: ETCD_VERSION,
      dbSize: storage.sizeBytes(),
      leader: status.leader,
      raftIndex: status.committedIndex,
      raftTerm: status.term,
      raftAppliedIndex: status.appliedIndex,
      errors: [
        ...(status.leader === 0n ? [rpcErrors.noLeader.message] : []),
        ...alarms.list().map(describeAlarm),
      ],
      dbSizeInUse: storage.sizeInUseBytes(),
      isLearner: appearsAsLearner({
        id: replica.memberId,
        isLearner: membership.isLearner(replica.memberId),
      }),
      storageVersion: storage.storageVersion(),
      dbSizeQuota: storage.quotaBytes,
      downgradeInfo: membership.downgrade,
    });
    call.respond(response);
  };

  readonly #alarm = (call: UnaryCall, message: Uint8Array): void => {
    const { replica, access, whenStored, logger } = this.#options;
    // Listing goes through the log too, as in etcd.
    proposeFor(call, replica, replica.prepare("alarm", message, access.caller(call)), (result) => {
      invariant(result.kind === "alarm", `an alarm was answered with ${result.kind}`);
      const alarms = [...result.alarms];
      const response = AlarmResponse.encode({ header: this.#header(), alarms });
      const respond = (isStored: boolean): void => {
        if (call.ended) call.release();
        else if (isStored) call.respond(response);
        else refuse(call, rpcErrors.timeout);
      };
      // `endpoint health` ends with this call, and must not pass a member that the quorum cannot use.
      // An alarm fails that check anyway, so `alarm disarm`, which lists the alarms first, need not wait.
      if (alarms.length > 0) respond(true);
      else whenStored().then(respond).catch(failing(call, logger));
    });
  };

  /**
   * Finishes pending compactions and commits them first, since that frees their space. The work
   * continues if the caller leaves.
   */
  readonly #defragment = (call: UnaryCall, message: Uint8Array): void => {
    DefragmentRequest.decode(message);
    const { replica, storage } = this.#options;
    const done = (): void => call.respond(DefragmentResponse.encode({}));
    const failed = (error: unknown): void => call.fail(GrpcCode.unknown, errorText(error));
    replica.whenCompacted(() => {
      if (replica.store.isCompactionSuspended) refuse(call, rpcErrors.corrupt);
      else void storage.defragment().then(done, failed);
    });
  };

  /** A transfer from the leader to itself is already done. */
  readonly #moveLeader = (call: UnaryCall, message: Uint8Array): void => {
    const { targetID } = MoveLeaderRequest.decode(message);
    const { replica, membership } = this.#options;
    if (!replica.status().isLeader) return refuse(call, rpcErrors.notLeader);
    const target = membership.member(targetID);
    if (target === undefined || appearsAsLearner(target)) {
      return refuse(call, rpcErrors.badLeaderTransferee);
    }
    if (targetID === replica.memberId) {
      return call.respond(MoveLeaderResponse.encode({ header: this.#header() }));
    }
    this.#options
      .transferLeader(targetID)
      .then((isDone) => {
        if (call.ended) return call.release();
        if (isDone) call.respond(MoveLeaderResponse.encode({ header: this.#header() }));
        else refuse(call, TRANSFER_TIMEOUT);
      })
      .catch(failing(call, this.#options.logger));
  };

  readonly #hash = (call: UnaryCall, message: Uint8Array): void => {
    HashRequest.decode(message);
    this.#options.hashes.whole(
      waiterOf(call, (hash) => {
        call.respond(HashResponse.encode({ header: this.#header(), hash }));
      }),
    );
  };

  readonly #hashKv = (call: UnaryCall, message: Uint8Array): void => {
    const { revision } = HashKVRequest.decode(message);
    this.#options.hashes.ofRevision(
      revision,
      waiterOf(call, ({ hash, compactRevision, hashRevision }) => {
        const header = this.#header();
        call.respond(HashKVResponse.encode({ header, hash, compactRevision, hashRevision }));
      }),
    );
  };
}

function waiterOf<T>(call: UnaryCall, done: (hash: T) => void): HashWaiter<T> {
  return {
    get isOver() {
      return call.ended;
    },
    done,
    refused: (error) => refuse(call, error),
    stopped: () => call.release(),
  };
}
