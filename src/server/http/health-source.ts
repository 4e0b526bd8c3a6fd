// SPDX-License-Identifier: Apache-2.0

/** `UNKNOWN` is a type without a name in this version. */
export type AlarmName = "NOSPACE" | "CORRUPT" | "UNKNOWN";

/** The server's state for the HTTP endpoints. */
export interface HealthSource {
  readonly leaderKnown: boolean;
  readonly isLearner: boolean;
  /** Active alarms of the whole cluster, in the order they are reported. */
  readonly alarms: readonly AlarmName[];
  /** Why writes should go to another member, although reads work here. Only readiness depends on it. */
  readonly writeProblem?: string | undefined;
  /** Whether the member had keys when it started. */
  readonly hasRestarted?: boolean;
  readonly versions: ServerVersions;
  /**
   * Reads one key from the local store, ignoring permissions. Rejects with etcd's error message,
   * within the request timeout.
   */
  serializableRead(): Promise<void>;
  /** Like `serializableRead`, but linearizable. */
  linearizableRead(): Promise<void>;
}

export interface ServerVersions {
  /** `3.7.4` */
  readonly server: string;
  /** `3.7.0`; undefined until it is decided. */
  readonly cluster: string | undefined;
  /** `3.7.0`; undefined until the store has one. */
  readonly storage: string | undefined;
}
