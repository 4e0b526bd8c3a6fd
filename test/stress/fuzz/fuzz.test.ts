// SPDX-License-Identifier: Apache-2.0
// @module-tag chaos
// A short run of every fuzzer; use `npm run stress -- fuzz` for long ones. The seed is fixed, so that only
// changes of the code can cause a failure.

import { expect, test } from "vitest";
import { isThorough } from "../../support/harness/thorough.ts";
import { FuzzFailure, fuzz } from "./run.ts";
import type { FuzzTarget } from "./target.ts";
import { fuzzTargets } from "./targets.ts";

const INPUTS = 2000;
/** Each goes to three members. */
const ROLE_INPUTS = 600;

/** Each of these starts a cluster: `npm test` runs only the fourth, which has auth and threads. */
const THOROUGH_ONLY = ["roles", "roles-auth", "roles-threads"];
const names = [...fuzzTargets.keys()].filter((name) => isThorough || !THOROUGH_ONLY.includes(name));

test.each(names)("%s handles every input", async (name) => {
  const made = await fuzzTargets.get(name)?.();
  if (made === undefined) throw new Error(`no target ${name}`);
  try {
    await fuzz(made.target, {
      seed: 1,
      from: 0,
      inputs: name.startsWith("roles") && !isThorough ? ROLE_INPUTS : INPUTS,
    });
  } finally {
    await made.close();
  }
});

test("a failure names the input that reproduces it", async () => {
  const fragile: FuzzTarget = {
    name: "fragile",
    input: (random) => random.bytes(4),
    check: (input) => {
      if ((input[0] ?? 0) > 250) throw new RangeError("too large");
    },
    finish: async () => {},
  };
  const run = (from: number, inputs: number) => fuzz(fragile, { seed: 7, from, inputs });
  const first: unknown = await run(0, 5000).catch((error: unknown) => error);
  if (!(first instanceof FuzzFailure)) throw new Error("nothing was found");
  const at = Number(/--from (\d+)/.exec(first.message)?.[1]);
  expect(first.cause).toBeInstanceOf(RangeError);
  await expect(run(at, 1)).rejects.toThrow(first.message);
});
