// SPDX-License-Identifier: Apache-2.0

/** The violated guarantee: identifies a failure, and stays the same while a run is shrunk. */
export type CheckName =
  | "one leader per term"
  | "one vote per term"
  | "later terms are adopted"
  | "log matching"
  | "leader completeness"
  | "commit never goes back"
  | "what was promised is on disk"
  | "nothing durable is ahead of the WAL"
  | "acknowledged writes are on a quorum"
  | "committed entries are on a quorum"
  | "followers commit in a settled configuration"
  | "states are equal at equal index"
  | "members and configuration agree"
  | "a request is decided once"
  | "writes keep their order"
  | "only awaited writes are repeated"
  | "reads are fresh"
  | "reads show what was"
  | "writes are where they were acknowledged"
  | "history is linearizable"
  | "watches are complete"
  | "leases are kept"
  | "leases end whole"
  | "limits hold"
  | "the cluster recovers"
  | "requests progress"
  | "leadership settles"
  | "only faulty members redirect"
  | "due work is done"
  | "no member breaks";

/** A guarantee was violated. Ends the run. */
export class SimFailure extends Error {
  override readonly name = "SimFailure";
  readonly check: CheckName;

  constructor(check: CheckName, message: string, options?: ErrorOptions) {
    super(`${check}: ${message}`, options);
    this.check = check;
  }
}

/** Throws a `SimFailure` unless the condition holds. */
export function expectThat(
  condition: boolean,
  check: CheckName,
  message: () => string,
): asserts condition {
  if (!condition) throw new SimFailure(check, message());
}
