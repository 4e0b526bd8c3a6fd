// SPDX-License-Identifier: Apache-2.0

import type { Call } from "../command.ts";
import { badArguments } from "../failures/exit-code.ts";

export function refuseArguments({ positional }: Call, command: string): void {
  if (positional.length === 0) return;
  const text = `auth ${command} command does not accept any arguments`;
  throw badArguments(text);
}
