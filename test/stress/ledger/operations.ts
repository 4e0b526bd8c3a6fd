// SPDX-License-Identifier: Apache-2.0
// The writers' records of all their requests.

export interface Acknowledgement {
  /** From the answer's header. */
  readonly revision: number;
  /** The position in the common order of all starts and ends. */
  readonly endedAt: number;
  /** Number of keys that a delete removed; otherwise 0. */
  readonly deleted: number;
}

/**
 * The outcome of a request: an answer, a refusal that guarantees that nothing happened, or no
 * answer, after which it may have taken effect or not.
 */
export type Outcome = Acknowledgement | "refused" | "unanswered";

interface Request {
  /** In the same order as `endedAt`. */
  readonly startedAt: number;
  readonly outcome: Outcome;
}

/** Values are unique, so a value identifies its put. */
export interface Put extends Request {
  readonly kind: "put";
  readonly key: string;
  readonly value: string;
  /** 0 if there is none. */
  readonly lease: bigint;
}

export interface Delete extends Request {
  readonly kind: "delete";
  readonly key: string;
}

/** IDs are unique: each lease is granted once. */
export interface Grant extends Request {
  readonly kind: "grant";
  readonly lease: bigint;
  readonly ttlSeconds: number;
}

export interface Revoke extends Request {
  readonly kind: "revoke";
  readonly lease: bigint;
}

export type Attempt = Put | Delete | Grant | Revoke;

/** Short leases expire during a run; long ones do not. */
export const shortTtlSeconds = 2;
export const longTtlSeconds = 86_400;

export function acknowledgement(attempt: Attempt): Acknowledgement | undefined {
  return typeof attempt.outcome === "string" ? undefined : attempt.outcome;
}

export function ofKind<K extends Attempt["kind"]>(
  attempts: readonly Attempt[],
  kind: K,
): Extract<Attempt, { kind: K }>[] {
  return attempts.filter((each): each is Extract<Attempt, { kind: K }> => each.kind === kind);
}
