// SPDX-License-Identifier: Apache-2.0
// @module-tag clients
//
// Applies a log of genuine etcd, with callers, refusals and concurrent changes of users: the
// resulting buckets must equal those of etcd's database, row by row.

import { expect, test } from "vitest";
import { hashOfReplay } from "../../sim/replica/replayed-log.ts";
import { genuineCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import { recordAuthHistory } from "./auth-history.ts";

const genuine = genuineCommand();

const CALLS = isThorough ? 2000 : 600;
const SEEDS = isThorough ? [1, 2, 3] : [1];

test.for(SEEDS)("a log of etcd with users leaves the same rows here (seed %i)", async (seed) => {
  if (genuine === undefined) return;
  const dataDir = tempDir();
  const hash = await recordAuthHistory(genuine, dataDir, seed, CALLS);
  expect(await hashOfReplay(dataDir)).toBe(hash);
});
