// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { AuthStore } from "../../core/auth/index.ts";
import { openMemoryBackend } from "../../core/backend/index.ts";
import { SimpleTokenProvider } from "./tokens.ts";

test.each([
  { token: "abc", reached: 10, waits: [] },
  { token: "abc.9", reached: 10, waits: [] },
  { token: "abc.10", reached: 10, waits: ["entry 10", "read"] },
  { token: "abc.12", reached: 12, waits: ["entry 12", "read"] },
  { token: "abc.12", reached: 13, waits: ["entry 12"] },
  { token: "abc.99", reached: 10, waits: ["entry 99"] },
])(
  "at entry 10, and then $reached, the unknown token $token waits for $waits",
  async ({ token, reached, waits }) => {
    let applied = 10;
    const waited: string[] = [];
    const log = {
      appliedIndex: () => applied,
      whenApplied: async (index: number) => {
        applied = reached;
        waited.push(`entry ${index}`);
      },
      whenCurrent: async () => waited.push("read"),
    };
    const clock = { monotonicMs: () => 0, unixMs: () => 0 };
    const auth = new AuthStore(openMemoryBackend());
    await new SimpleTokenProvider(auth, log, clock, { intBelow: () => 0 }).judged(token);
    expect(waited).toEqual(waits);
  },
);
