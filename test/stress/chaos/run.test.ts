// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { ownServer } from "../../integration/e2e/members.ts";
import { runChaos } from "./run.ts";

/** Members start twice, also on a busy machine. */
const TIMEOUT_MS = 240_000;

test("three members keep their promises when their leader is killed and comes back", {
  timeout: TIMEOUT_MS,
}, async () => {
  const lines: string[] = [];
  const tally = await runChaos({
    seed: 3,
    minutes: 0.01,
    commands: [ownServer(), ownServer(), ownServer()],
    kinds: ["killed process"],
    signal: new AbortController().signal,
    say: (line) => lines.push(line),
  });
  expect(lines.join()).toContain("the leader");
  expect(tally.operations).toBeGreaterThan(0);
});
