// SPDX-License-Identifier: Apache-2.0

import { relative } from "node:path";
import type { Reporter, TestCase, TestModule, Vitest } from "vitest/node";
import { reportSkipped, SKIPPED_CODE } from "./skipped.ts";
import { passes } from "./tags.ts";

type ConsoleLog = Parameters<NonNullable<Reporter["onUserConsoleLog"]>>[0];

/**
 * Lists at the end of a run the skipped tests with the reasons that their files gave. Fails a run whose
 * title or tags select no test.
 */
export class LeftOutReporter implements Reporter {
  /** By the file's task. */
  readonly #reasons = new Map<string, Set<string>>();
  #vitest: Vitest | undefined;

  onInit(vitest: Vitest): void {
    this.#vitest = vitest;
  }

  onUserConsoleLog({ taskId = "", content }: ConsoleLog): void {
    for (const line of content.split("\n")) {
      if (!/\bleft out\b/.test(line)) continue;
      const reasons = this.#reasons.get(taskId) ?? new Set();
      this.#reasons.set(taskId, reasons.add(line.replace(/^left out: /, "")));
    }
  }

  onTestRunEnd(modules: readonly TestModule[], errors: readonly unknown[], outcome: string): void {
    const { testNamePattern: pattern, tagsFilter = [] } = this.#vitest?.config ?? {};
    // Selecting tests by name or by tag skips the others on purpose.
    const selected = (tests: Iterable<TestCase>) =>
      [...tests].filter(
        ({ fullName, tags }) =>
          passes(tags, tagsFilter) && (pattern === undefined || fullName.match(pattern)),
      );
    const chosen = modules.filter(({ children }) => selected(children.allTests()).length > 0);
    if (chosen.length === 0 && (pattern !== undefined || tagsFilter.length > 0)) {
      console.error(`no test matches ${pattern ?? tagsFilter.join(" && ")}`);
      process.exitCode = 1;
    }
    const lines = chosen.flatMap((module) => {
      const count = selected(module.children.allTests("skipped")).length;
      // With a selection, a file's reason may concern other tests.
      const isPartial =
        selected(module.children.allTests()).length < [...module.children.allTests()].length;
      if (count === 0 && (isPartial || !this.#reasons.has(module.id))) return [];
      const reasons = [...(this.#reasons.get(module.id) ?? ["no reason given"])].join("; ");
      return [`${count || "some"} of ${relative(process.cwd(), module.moduleId)}: ${reasons}`];
    });
    lines.sort();
    // CI has every program, and runs what root cannot test as another user.
    const gaps = lines.filter((line) => !line.endsWith(": the superuser may do everything"));
    if (lines.length > 0)
      console.log(`\nTests left out:\n${lines.map((line) => `  ${line}\n`).join("")}`);
    if (gaps.length === 0 || process.env["FORBID_SKIPS"] !== "1") return;
    for (const gap of gaps) reportSkipped(gap);
    if (outcome === "passed" && errors.length === 0) process.exitCode ||= SKIPPED_CODE;
  }
}
