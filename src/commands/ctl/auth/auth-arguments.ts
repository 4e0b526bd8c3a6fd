// SPDX-License-Identifier: Apache-2.0

import type { Call } from "../../../cli/command.ts";
import { badArguments } from "../../../cli/failures/exit-code.ts";

export function refuseArguments({ positional }: Call, command: string): void {
  if (positional.length === 0) return;
  const text = `auth ${command} command does not accept any arguments`;
  throw badArguments(text);
}
