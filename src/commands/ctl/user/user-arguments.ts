// SPDX-License-Identifier: Apache-2.0

import type { Call } from "../../../cli/command.ts";
import { askNewPassword } from "../../../cli/terminal/password.ts";

export const NEEDS_NAME = "requires user name as its argument";

/** Without a prompt, it is the first word of the input. */
export function typedPassword({ values, terminal }: Call, user: string): string {
  if (values.bool("interactive")) return askNewPassword(terminal, user);
  return terminal.line(false)?.trim().split(/\s/)[0] ?? "";
}
