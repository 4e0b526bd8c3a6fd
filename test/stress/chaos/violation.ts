// SPDX-License-Identifier: Apache-2.0

/** A broken promise; ends the run. */
export class Violation extends Error {
  override readonly name = "Violation";
}
