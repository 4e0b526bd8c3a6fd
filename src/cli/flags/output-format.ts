// SPDX-License-Identifier: Apache-2.0

import type { Call } from "../command.ts";
import { CommandFailure, ExitCode } from "../failures/exit-code.ts";
import { type Format, isFormat } from "../print/printer.ts";
import { isPersonHelped } from "../terminal/interactive.ts";

/** @throws {CommandFailure} if `--write-out` names an unknown format */
export function outputFormat({ values, program, terminal }: Call): Format {
  const name = values.text("write-out");
  if (isFormat(name, program.isExact === true)) return name;
  const formats = `; the formats are ${values.flag("write-out")?.choices?.join(", ")}`;
  const text = `unsupported output format${isPersonHelped(program, terminal) ? formats : ""}`;
  throw new CommandFailure(ExitCode.badFeature, text);
}
