// SPDX-License-Identifier: Apache-2.0

import type { Outcome } from "./report.ts";

const ATTEMPTS_MAX = 3;

/** Repeats a group whose setup did not hold, as a whole: its servers are compared under the same load. */
export async function repeatUnsettled<Seen>(
  run: () => Promise<Outcome<Seen>[]>,
  say: (text: string) => void,
): Promise<Outcome<Seen>[]> {
  for (let attempt = 1; ; attempt++) {
    const outcomes = await run();
    const isRepeated = attempt < ATTEMPTS_MAX && outcomes.every(({ kind }) => kind !== "failed");
    const unsettled = outcomes.find((outcome) => outcome.kind === "unsettled");
    if (!isRepeated || unsettled?.kind !== "unsettled") {
      return outcomes.map((each) =>
        each.kind === "unsettled" ? { ...each, kind: "failed" } : each,
      );
    }
    say(`  ${unsettled.reason}; repeating the setup (attempt ${attempt + 1} of ${ATTEMPTS_MAX})`);
  }
}
