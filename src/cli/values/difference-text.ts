// SPDX-License-Identifier: Apache-2.0

import { counted } from "../../base/counted.ts";
import { printableLine } from "../../base/terminal-text.ts";
import type { Call } from "../command.ts";
import { viewOf } from "../flags/view-flags.ts";
import { inColour } from "../terminal/colour.ts";
import { type ValueChange, valueDifference } from "./value-difference.ts";

const COLOURS = { "+": "green", "-": "red", "@": "cyan" } as const;
/** Sets the lines of a value apart from those that name keys and revisions. */
const INDENT = "    ";

/** Whether a person reads the values, and has not asked for them in another form. */
export function showsDifferences({ program, terminal, values }: Call): boolean {
  if (program.isExact === true || values.changed("write-out") || values.bool("hex")) return false;
  // Also without a terminal for input, as under xargs, Secrets must not reach the screen.
  return terminal.outIsTerminal();
}

/** A change as lines for a terminal, for a command with `viewFlags`. */
export function differenceText(
  { values, environment, terminal }: Call,
  change: ValueChange,
  linesMax = Number.POSITIVE_INFINITY,
): string {
  const lines = valueDifference(change, viewOf(values));
  const rest = lines.splice(linesMax).length;
  if (rest > 0) lines.push({ mark: "@", text: counted(rest, "more line") });
  return lines
    .map(({ mark, text }) => {
      const line = `${mark} ${printableLine(text)}`;
      return `${INDENT}${mark === " " || !terminal.outIsTerminal() ? line : inColour(COLOURS[mark], line, environment)}\n`;
    })
    .join("");
}
