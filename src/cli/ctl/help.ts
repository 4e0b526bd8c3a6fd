// SPDX-License-Identifier: Apache-2.0

import type { Call } from "../command.ts";
import { findCommand } from "../command-tree.ts";
import { ExitCode } from "../failures/exit-code.ts";
import { helpOf, usageText } from "../help/help.ts";

export async function help({ positional, program, terminal }: Call): Promise<number> {
  const { command, rest } = findCommand(program, positional);
  const isExact = program.isExact === true;
  if (rest.length > 0 && (isExact ? command === undefined : command?.run === undefined)) {
    const words = positional.map((word) => `\`${word}\``).join(" ");
    const usage = await helpOf(program, undefined, usageText);
    terminal.error(`Unknown help topic [${words}]\n${usage}\n`);
    return isExact ? ExitCode.success : ExitCode.error;
  }
  terminal.out(await helpOf(program, command));
  return ExitCode.success;
}
