// SPDX-License-Identifier: Apache-2.0

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const LOG_FLAGS = `const v8 = require("node:v8"), set = v8.setFlagsFromString;
  v8.setFlagsFromString = (flag) => { console.error(flag); set(flag); };`;
const [EARLY, USUAL] = ["50", "400"];

const times = <T>(item: (key: string) => T): T[] =>
  Array.from({ length: 1000 }, (_, at) => item(`key/${at}`));

test("a transaction with many operations suspends early optimization, and then it resumes", async () => {
  const preload = join(tempDir(), "log-flags.cjs");
  writeFileSync(preload, LOG_FLAGS);
  const [node = "", ...words] = etcdxCommand().words;
  const server = { name: "etcdx", words: [node, "--require", preload, ...words] };
  const args = ["--max-txn-ops=1000", "--client-threads=0", "--memory-limit=1GiB"];
  const cluster = await TestCluster.start([server, server], tempDir(), { args });
  onTestFinished(() => cluster.dispose());
  const expectSuspensions = (...counts: number[]) =>
    expect
      .poll(() => cluster.processes.map(({ log }) => log.match(/(?<=for-maglev=)\d+/g)?.join()))
      .toEqual(counts.map((count) => EARLY + `,${USUAL},${EARLY}`.repeat(count)));
  const postTxn = (at: number, request: object) =>
    fetch(`${cluster.processes[at]?.url}/v3/kv/txn`, {
      method: "POST",
      body: JSON.stringify(request),
    });
  expect((await postTxn(1, {})).status).toBe(200);
  await expectSuspensions(0, 0);

  const reads = times((key) => ({ requestRange: { key: Buffer.from(key) } }));
  await cluster.ask(0, (client) => client.unary(KVService.txn, { success: reads }));
  await expectSuspensions(1, 0);

  // Only the gateway sees this request, because it is invalid at its end.
  expect((await postTxn(0, { success: times(() => ({})), failure: 1 })).status).toBe(400);
  await expectSuspensions(2, 0);

  const puts = times((key) => ({ requestPut: { key: Buffer.from(key) } }));
  await cluster.ask(0, (client) => client.unary(KVService.txn, { success: puts }));
  // On a busy machine, the steps of the first member can be more than a second apart.
  await expect
    .poll(() => cluster.processes[1]?.log.match(/(?<=for-maglev=)\d+/g))
    .toEqual([EARLY, USUAL, EARLY]);
});
