// SPDX-License-Identifier: Apache-2.0

import { OperatingError } from "../../base/operating-error.ts";

/** The exit codes of etcdctl. */
export const ExitCode = {
  success: 0,
  error: 1,
  badConnection: 2,
  invalidInput: 3,
  badFeature: 4,
  interrupted: 5,
  io: 6,
  /** Only under our own name: the result was delivered, and lacks something. */
  incomplete: 7,
  badArguments: 128,
} as const;

export type ExitCode = (typeof ExitCode)[keyof typeof ExitCode];

/** Ends a command: the text is printed as `Error: <message>`, unless it is empty. */
export class CommandFailure extends OperatingError {
  override readonly name = "CommandFailure";
  readonly exitCode: number;

  constructor(exitCode: number, message: string, options?: ErrorOptions) {
    super(message, options);
    this.exitCode = exitCode;
  }
}

/** The failure of a command line that etcdctl refuses. */
export function badArguments(message: string): CommandFailure {
  return new CommandFailure(ExitCode.badArguments, message);
}
