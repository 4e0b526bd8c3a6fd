// SPDX-License-Identifier: Apache-2.0

import { CommandFailure, ExitCode } from "./exit-code.ts";

/** Invalid arguments: the command's usage is printed after the text. */
export class UsageFailure extends CommandFailure {
  constructor(message: string) {
    super(ExitCode.error, message);
  }
}
