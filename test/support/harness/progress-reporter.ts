// SPDX-License-Identifier: Apache-2.0

import { relative } from "node:path";
import type { Reporter, TestModule, TestSpecification } from "vitest/node";

const PROGRESS_LINES = 10;
/** A file is slow if it exceeds both limits. The share keeps a busy machine from making all files slow. */
const FILE_MS_MAX = 2000;
const FILE_SHARE_MAX = 0.025;

/** Prints the progress of `npm test`, and names the files without a tag that have become slow. */
export class ProgressReporter implements Reporter {
  #files = 0;
  #endedFiles = 0;

  onTestRunStart(specifications: readonly TestSpecification[]): void {
    this.#files = specifications.length;
    this.#endedFiles = 0;
  }

  onTestModuleEnd(): void {
    const line = (ended: number) => Math.floor((ended * PROGRESS_LINES) / this.#files);
    const ended = ++this.#endedFiles;
    if (line(ended) > line(ended - 1)) console.log(`${ended} of ${this.#files} test files`);
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    const totalMs = modules.reduce((sum, module) => sum + module.diagnostic().duration, 0);
    for (const module of modules) {
      const { duration } = module.diagnostic();
      if (duration <= Math.max(FILE_MS_MAX, totalMs * FILE_SHARE_MAX)) continue;
      if (module.children.allTests().some(({ tags }) => tags.includes("essential"))) continue;
      console.log(
        `${relative(process.cwd(), module.moduleId)} took ${(duration / 1000).toFixed(1)} s: ` +
          "make it faster, or tag it as slow, which moves it to the gate (see test/README.md)",
      );
    }
  }
}
