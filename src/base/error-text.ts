// SPDX-License-Identifier: Apache-2.0

/** Also for errors of another realm: under Jest, those of Node's modules are no `instanceof Error`. */
export function isError(thrown: unknown): thrown is Error {
  return thrown instanceof Error || Error.isError(thrown);
}

/** A thrown value as an error. */
export function asError(thrown: unknown): Error {
  return isError(thrown) ? thrown : new Error(String(thrown));
}

/** The text of a thrown value: an error's message, or the value as a string. */
export function errorText(thrown: unknown): string {
  // Node has one without a message when each address of a host has failed.
  if (thrown instanceof AggregateError && thrown.message === "" && thrown.errors.length > 0) {
    return thrown.errors.map(errorText).join("; ");
  }
  return isError(thrown) ? thrown.message : String(thrown);
}
