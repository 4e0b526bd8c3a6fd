// SPDX-License-Identifier: Apache-2.0

import { relative } from "node:path";
import type { Reporter, TestModule, Vitest } from "vitest/node";

type ConsoleLog = Parameters<NonNullable<Reporter["onUserConsoleLog"]>>[0];

/** Lists at the end of a run the skipped tests with the reasons that their files gave. */
export class LeftOutReporter implements Reporter {
  /** Tests that this run skips before any file is loaded. */
  readonly #always: readonly string[];
  /** By the file's task. */
  readonly #reasons = new Map<string, Set<string>>();
  #vitest: Vitest | undefined;

  constructor(always: readonly string[]) {
    this.#always = always;
  }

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

  onTestRunEnd(modules: readonly TestModule[]): void {
    // Selecting tests by name or file skips the others on purpose.
    const { testNamePattern } = this.#vitest?.config ?? {};
    if (testNamePattern !== undefined) return;
    const lines = modules.flatMap((module) => {
      const count = [...module.children.allTests("skipped")].length;
      if (count === 0 && !this.#reasons.has(module.id)) return [];
      const reasons = [...(this.#reasons.get(module.id) ?? ["no reason given"])].join("; ");
      return [`${count || "some"} of ${relative(process.cwd(), module.moduleId)}: ${reasons}`];
    });
    const all = [...lines.sort(), ...this.#always];
    // CI has every program, and runs what root cannot test as another user.
    const gaps = lines.filter((line) => !line.endsWith(": the superuser may do everything"));
    if (gaps.length > 0 && process.env["FORBID_SKIPS"] === "1") process.exitCode = 1;
    if (all.length > 0)
      console.log(`\nTests left out:\n${all.map((line) => `  ${line}\n`).join("")}`);
  }
}
