// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { PersonsTerminal } from "../../../test/integration/commands/persons-terminal.ts";
import { MemoryTerminal } from "../../../test/integration/commands/run-ctl.ts";
import { ctlProgram } from "../../commands/ctl/index.ts";
import { CommandReporter } from "../failures/command-reporter.ts";
import { FlagValues } from "../flags/flag.ts";
import { isInteractive } from "./interactive.ts";

function isLooking(terminal: MemoryTerminal, { isExact = false, format = "" } = {}): boolean {
  const values = new FlagValues(ctlProgram.globalFlags);
  if (format !== "") values.assign("write-out", format);
  const program = { ...ctlProgram, isExact };
  const rest = { positional: [], countAtDash: undefined, words: [], environment: {} };
  const reporter = new CommandReporter(terminal, values);
  return isInteractive({ ...rest, values, reporter, terminal, program });
}

test("a person looks at a terminal, types at one, and chose no format", () => {
  expect(isLooking(new PersonsTerminal())).toBe(true);
  expect(isLooking(new PersonsTerminal(false))).toBe(false);
  expect(isLooking(new MemoryTerminal())).toBe(false);
  expect(isLooking(new PersonsTerminal(), { isExact: true })).toBe(false);
  expect(isLooking(new PersonsTerminal(), { format: "simple" })).toBe(false);
});
