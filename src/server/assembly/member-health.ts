// SPDX-License-Identifier: Apache-2.0

import { AlarmType, RangeRequest } from "../../api/gen/etcdserverpb.ts";
import { ETCD_VERSION } from "../../api/versions.ts";
import type { AlarmSet } from "../../core/alarm/index.ts";
import { executeRange } from "../../core/apply/index.ts";
import { unlessUnreadable } from "../../core/backend/index.ts";
import type { ClusterMembership } from "../../core/membership/index.ts";
import { REDIRECT_REASONS } from "../../core/replica/index.ts";
import { refusalStatus, type Storage } from "../grpc/index.ts";
import type { AlarmName, HealthSource, ServerVersions } from "../http/index.ts";
import type { DiskStall, QuotaGate, ReplicaLoop } from "../replica/index.ts";

/** The request of a probe: one key, as in etcd. */
const PROBE = RangeRequest.create({ key: Uint8Array.of(0), limit: 1, keysOnly: true });
const WAL_BEHIND = "the WAL lacks entries that this member has applied: check its disk";

/** The member as its HTTP endpoints see it. */
export class MemberHealth implements HealthSource {
  /** What an observer reports instead of raising an alarm. */
  problem: string | undefined;
  readonly hasRestarted: boolean;
  readonly #replica: ReplicaLoop;
  readonly #membership: ClusterMembership;
  readonly #storage: Storage;
  readonly #alarms: AlarmSet;
  readonly #diskStall: DiskStall;
  readonly #quotaGate: Pick<QuotaGate, "isBehindOthers">;
  readonly #whenStored: () => Promise<boolean>;

  constructor(
    replica: ReplicaLoop,
    membership: ClusterMembership,
    storage: Storage,
    alarms: AlarmSet,
    diskStall: DiskStall,
    quotaGate: Pick<QuotaGate, "isBehindOthers">,
    whenStored: () => Promise<boolean>,
  ) {
    this.hasRestarted = replica.store.currentRevision > 1;
    this.#replica = replica;
    this.#membership = membership;
    this.#storage = storage;
    this.#alarms = alarms;
    this.#diskStall = diskStall;
    this.#quotaGate = quotaGate;
    this.#whenStored = whenStored;
  }

  get isLearner(): boolean {
    return this.#membership.isLearner(this.#replica.memberId);
  }

  get alarms(): AlarmName[] {
    return this.#alarms.list().map(({ alarm }) => alarmName(alarm));
  }

  get leaderKnown(): boolean {
    return this.#replica.expectsLeader;
  }

  get writeProblem(): string | undefined {
    if (!this.#quotaGate.isBehindOthers) return undefined;
    return `this member rejects writes, because ${REDIRECT_REASONS.compacting}`;
  }

  get versions(): ServerVersions {
    const storage = this.#storage.storageVersion();
    return {
      server: ETCD_VERSION,
      cluster: this.#membership.clusterVersion,
      storage: storage === "" ? undefined : storage,
    };
  }

  async serializableRead(): Promise<void> {
    // A restart does not help against a corrupt page, and other members may be worse off.
    unlessUnreadable(() => executeRange(this.#replica.store, PROBE));
  }

  async linearizableRead(): Promise<void> {
    // A read may still succeed, but load balancers must know that writes do not.
    const cause = this.#diskStall.cause ?? this.problem;
    if (cause !== undefined) throw new Error(cause);
    await new Promise<void>((resolve, reject) => {
      this.#replica.read({
        serve: () => {
          unlessUnreadable(() => executeRange(this.#replica.store, PROBE));
          resolve();
        },
        unserved: (reason) => reject(new Error(refusalStatus[reason].message)),
      });
    });
    // With early apply, a member serves reads while the quorum cannot use it.
    if (!(await this.#whenStored())) throw new Error(this.#diskStall.cause ?? WAL_BEHIND);
  }
}

function alarmName(type: AlarmType): AlarmName {
  if (type === AlarmType.NOSPACE) return "NOSPACE";
  return type === AlarmType.CORRUPT ? "CORRUPT" : "UNKNOWN";
}
