// SPDX-License-Identifier: Apache-2.0
// @module-tag chaos

import { expect, onTestFinished, test, vi } from "vitest";
import { ownServer } from "../../integration/members/members.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { mayMount } from "../../support/harness/small-disk.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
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

test.runIf(orLeftOut(mayMount, "a power failure needs root and loop devices"))(
  "a run whose quorum does not return ends with the cause",
  async () => {
    // A failed run keeps its directory.
    vi.stubEnv("TMPDIR", tempDir());
    onTestFinished(() => void vi.unstubAllEnvs());
    const startsOnce = () => ({
      name: "etcdx",
      words: ["sh", "-c", 'mkdir "$0/started" && exec "$@"', tempDir(), ...ownServer().words],
    });
    const run = runChaos({
      seed: 3,
      minutes: 1,
      commands: [startsOnce(), startsOnce(), startsOnce()],
      kinds: ["power failure"],
      signal: new AbortController().signal,
      say: () => {},
    });
    await expect(run).rejects.toThrow("etcdx did not start");
  },
);
