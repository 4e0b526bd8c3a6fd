// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { AuthStore } from "../../core/auth/index.ts";
import { openMemoryBackend } from "../../core/backend/index.ts";
import { SimpleTokenProvider } from "./tokens.ts";

test.each([
  { before: 9, bound: 12, awaited: undefined },
  { before: 10, bound: 10, awaited: undefined },
  { before: 10, bound: 11, awaited: 11 },
  { before: 12, bound: 11, awaited: 12 },
])(
  "with entry 10 applied and $bound possibly committed, a login after $before waits for $awaited",
  async ({ before, bound, awaited }) => {
    const log = {
      appliedIndex: () => 10,
      commitBound: () => bound,
      whenApplied: async (index: number) => index,
    };
    const clock = { monotonicMs: () => 0, unixMs: () => 0 };
    const auth = new AuthStore(openMemoryBackend());
    const tokens = new SimpleTokenProvider(auth, log, clock, { intBelow: () => 0 });
    expect(await tokens.judged(`abc.${before}`)).toBe(awaited);
  },
);
