// SPDX-License-Identifier: Apache-2.0

/**
 * Receives what a tool cannot vouch for, and so decides its exit code (ADR 89). Each text is a
 * sentence without a final period, and names the command or the flag that helps.
 */
export interface Reporter {
  /** A fact that the user may ignore without harm. */
  note(text: string): void;
  /**
   * Going on may do harm, or give a wrong result. Call this before anything has changed.
   * @throws {OperatingError} unless there is no text, or the user has chosen to go on
   */
  refuseUnlessForced(...texts: readonly string[]): void;
  /** The result is delivered, and lacks this. */
  reportIncomplete(text: string): void;
}
