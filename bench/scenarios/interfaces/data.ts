// SPDX-License-Identifier: Apache-2.0
//
// What the scenarios of the interfaces share: their keys, and the check that a result is complete.

import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { Client } from "../../../src/client/index.ts";
import { processCpuMicros } from "../../../test/support/harness/process-cpu.ts";
import { startMember } from "../members.ts";
import type { ScenarioContext } from "../scenario.ts";

export const PREFIX = "/k/";
export const ALL = { key: PREFIX, rangeEnd: "/k0" } as const;
export const TXN_PUTS = 100;
const TEXT = Buffer.from("abcdefghijklmnopqrstuvwxyz".repeat(200));
/** A prime, so that its multiples visit all keys. */
const STRIDE = 7919;

export const keyOf = (at: number): string =>
  `${PREFIX}namespace/object-${`${at}`.padStart(8, "0")}`;

/** The workloads' mix of sizes. */
export function valueAt(at: number): Buffer {
  const share = (at * STRIDE) % 100;
  return TEXT.subarray(0, share < 40 ? 64 : share < 75 ? 256 : share < 95 ? 1024 : 4096);
}

/** Runs `count` pieces of work, so many at a time. */
export async function repeat(
  count: number,
  callers: number,
  work: (at: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const caller = async (): Promise<void> => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: callers }, caller));
}

/** Writes each key once, out of order, and returns the revision. */
export async function fill(client: Client, keys: number): Promise<number> {
  let revision = 0;
  await repeat(keys / TXN_PUTS, 4, async (batch) => {
    const success = Array.from({ length: TXN_PUTS }, (_, at) => {
      const number = ((batch * TXN_PUTS + at) * STRIDE) % keys;
      return { requestPut: { key: keyOf(number), value: valueAt(number) } };
    });
    const { header } = await client.call(KVService.txn, { success });
    revision = Math.max(revision, header?.revision ?? 0);
  });
  return revision;
}

export function clientOf({ cleanup }: ScenarioContext, endpoint: string): Client {
  return cleanup.adopt(new Client({ endpoints: [endpoint] }), (client) => client.close());
}

/** A member that has the scenario's keys. */
export async function filledMember(context: ScenarioContext) {
  const { server } = await startMember(context);
  const client = clientOf(context, server.endpoint);
  return { server, client, revision: await fill(client, context.keys) };
}

export function requireCount(what: string, found: number, expected: number): void {
  if (found !== expected) throw new Error(`${what}: ${found} instead of ${expected}`);
}

export function occurrences(bytes: Buffer, text: string): number {
  let count = 0;
  for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1)) count++;
  return count;
}

export async function cpuMillisOf(pid: number, work: () => Promise<unknown>): Promise<number> {
  const micros = processCpuMicros(pid);
  await work();
  return (processCpuMicros(pid) - micros) / 1000;
}
