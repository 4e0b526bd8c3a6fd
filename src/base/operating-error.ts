// SPDX-License-Identifier: Apache-2.0

/**
 * Work has failed for a reason outside the program. The message has the cause and the remedy: a
 * command prints it unchanged, and exits with 1.
 */
export class OperatingError extends Error {
  override readonly name: string = "OperatingError";
}
