// SPDX-License-Identifier: Apache-2.0

/** A broken invariant: a programming error. The process must stop; never catch it and continue. */
export class InvariantError extends Error {
  override readonly name = "InvariantError";
}

/**
 * Throws an `InvariantError` unless `condition` holds. Always enabled. On hot paths, pass a
 * function for a message that has to be built: it is called only on failure.
 */
export function invariant(condition: unknown, message: string | (() => string)): asserts condition {
  if (condition) return;
  throw new InvariantError(typeof message === "string" ? message : message());
}

/** For the default branch of an exhaustive switch. */
export function unreachable(value: never): never {
  throw new InvariantError(`unreachable: ${String(value)}`);
}

/**
 * Invariants that are costly to check, or that no proof backs, must not stop a member in production. The test
 * suites turn them on with ETCDX_TEST_INVARIANTS=1, and the simulator sets this field.
 */
export const testInvariants = { areChecked: process.env["ETCDX_TEST_INVARIANTS"] === "1" };
