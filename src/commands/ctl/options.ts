// SPDX-License-Identifier: Apache-2.0

import { type Call, command } from "../../cli/command.ts";
import { ExitCode } from "../../cli/failures/exit-code.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import { flagLines, hasOclifHelp, helpOf } from "../../cli/help/help.ts";

export const options = command({
  words: ["options"],
  group: CtlGroup.utility,
  summary: "Lists the global flags",
  examples: ["options"],
  synopsis: "options",
  run,
});

async function run({ terminal, program }: Call): Promise<number> {
  terminal.out(
    hasOclifHelp(program)
      ? await helpOf(program, options)
      : `The following flags can be passed to any command:\n\n${flagLines(program.globalFlags)}`,
  );
  return ExitCode.success;
}
