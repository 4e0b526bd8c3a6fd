// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { FlagValues } from "../flags/flag.ts";
import { CommandReporter, forceFlag } from "./command-reporter.ts";

function reporterOf(force?: boolean) {
  const values = new FlagValues(force === undefined ? {} : { force: forceFlag });
  if (force) values.assign("force", "true");
  const printed: string[] = [];
  const terminal = { error: (text: unknown) => void printed.push(String(text)) };
  return { reporter: new CommandReporter(terminal, values), printed };
}

test("a doubt ends the command, and names --force only if the command has it", () => {
  expect(() => reporterOf(false).reporter.refuseUnlessForced("a", "b")).toThrow(
    "a\nError: b\nNothing was changed; --force goes on anyway.",
  );
  expect(() => reporterOf().reporter.refuseUnlessForced("a")).toThrow("a\nNothing was changed.");
});

test("--force prints each doubt that it overrides", () => {
  const { reporter, printed } = reporterOf(true);
  reporter.refuseUnlessForced("a", "b");
  expect(printed).toEqual(["Overridden by --force: a\n", "Overridden by --force: b\n"]);
  expect(reporter.exitCode(0)).toBe(0);
});

test("a lack gives exit code 7, also with --force, and reaches the output", () => {
  const { reporter, printed } = reporterOf(true);
  const written: (readonly string[])[] = [];
  reporter.output = { flush: () => {}, writeLacks: (texts) => void written.push(texts) };
  reporter.reportIncomplete("a");
  expect(reporter.exitCode(0)).toBe(7);
  expect([written, printed]).toEqual([[["a"]], ["Incomplete: a\n"]]);
});

test("lacks beyond the limit are counted", () => {
  const { reporter } = reporterOf();
  for (let count = 0; count < 103; count++) reporter.reportIncomplete("a");
  expect(reporter.lacks.slice(99)).toEqual(["a", "and 3 more"]);
});
