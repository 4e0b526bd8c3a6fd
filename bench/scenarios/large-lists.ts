// SPDX-License-Identifier: Apache-2.0

import {
  KVService,
  LeaseService,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
} from "../../src/api/gen/etcdserverpb.ts";
import { GrpcClient } from "../../test/support/harness/grpc-client.ts";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { ServerProcess } from "../../test/support/harness/server-process.ts";
import { keyAt, type Operation } from "../rows.ts";
import { callMany, currentRevision, messageOf, putKeys } from "./preload.ts";
import type { Bout, Figure, Scenario, Size } from "./scenario.ts";
import { requestsUntil } from "./steady-load.ts";

const keysMax = 100_000;
/** Keys that are written repeatedly, so that there are many versions after an old revision. */
const busyKeys = 1000;
const busyVersions = 110;
const leaseId = 7n;

type Request = Parameters<typeof KVService.range.request.encode>[0];

/** The mean time of consecutive ranges; a fast one needs many repetitions. */
async function rangeMillis(server: ServerProcess, request: Request, seconds: number) {
  const operation: Operation = {
    ...{ name: "range", path: KVService.range.path, isWrite: false, answerBytesMin: 6 },
    frame: () => messageOf(KVService.range, request),
  };
  const shape = { connections: 1, inFlight: 1 };
  const load = { operation, shape, keyCount: 1 };
  const over = new Promise((resolve) => setTimeout(resolve, seconds * 1000));
  return (await requestsUntil(server.ports.client, load, over)).meanMicros / 1000;
}

/** Lists, counts and sorts that read every key of a large store, or old revisions. */
export const largeLists: Scenario = {
  name: "large-lists",
  asked: { "names of 100,000 keys": "≤ 1.0×", "sorted by value": "≤ 1.0×" },
  async open(command: ServerCommand, { keys, parentDir, seconds }: Size): Promise<Bout> {
    const server = await ServerProcess.start(command, { parentDir });
    const count = Math.min(keys, keysMax);
    const busy = Math.min(busyKeys, count);
    await putKeys(server, count);
    const whole = await currentRevision(server);
    await putKeys(server, count / 2);
    for (let version = 0; version < busyVersions; version++) await putKeys(server, busy);
    const all = { key: keyAt(0), rangeEnd: keyAt(count) };
    const far = { key: keyAt(0), rangeEnd: keyAt(busy), revision: whole };
    const { ASCEND, DESCEND } = SortOrder;
    const rows: readonly (readonly [string, Request])[] = [
      ["names of 100,000 keys", { ...all, keysOnly: true }],
      ["names, descending", { ...all, keysOnly: true, sortOrder: DESCEND }],
      ["sorted by value", { ...all, sortTarget: SortTarget.VALUE, sortOrder: ASCEND }],
      ["by key, descending", { ...all, sortOrder: DESCEND }],
      ["count, half of the keys newer", { ...all, revision: whole, countOnly: true }],
      ["count of 1,000 keys, 110 versions back", { ...far, countOnly: true }],
      ["list of 1,000 keys, 110 versions back", far],
    ];
    return {
      async round() {
        const figures: Figure[] = [];
        for (const [row, request] of rows) {
          const value = await rangeMillis(server, request, seconds);
          figures.push({ row, value, unit: "ms", wants: "less" });
        }
        return figures;
      },
      dispose: () => server.dispose(),
    };
  },
};

/** Single requests that affect ten thousand keys. */
export const manyKeys: Scenario = {
  name: "many-keys",
  asked: { "delete 10,000 keys": "≤ 1.0×", "revoke a lease with 10,000 keys": "≤ 1.0×" },
  async open(command: ServerCommand, { keys, parentDir }: Size): Promise<Bout> {
    const server = await ServerProcess.start(command, { parentDir });
    const count = Math.min(keys, 10_000);
    const client = new GrpcClient(server.endpoint);
    const took = async (call: () => Promise<unknown>): Promise<number> => {
      const startedAt = performance.now();
      await call();
      return performance.now() - startedAt;
    };
    return {
      async round() {
        await putKeys(server, count);
        const all = { key: keyAt(0), rangeEnd: keyAt(count) };
        const deleted = await took(() => client.unary(KVService.deleteRange, all));
        await client.unary(LeaseService.leaseGrant, { ID: leaseId, TTL: 3600 });
        await callMany(server, count, {
          path: KVService.put.path,
          answerBytesMin: 6,
          frameAt: (at) => messageOf(KVService.put, { key: keyAt(at), lease: leaseId }),
        });
        const asked = { ID: leaseId, keys: true };
        const looked = await took(() => client.unary(LeaseService.leaseTimeToLive, asked));
        const revoked = await took(() => client.unary(LeaseService.leaseRevoke, { ID: leaseId }));
        return [
          { row: "delete 10,000 keys", value: deleted, unit: "ms", wants: "less" },
          { row: "time to live, with 10,000 keys", value: looked, unit: "ms", wants: "less" },
          { row: "revoke a lease with 10,000 keys", value: revoked, unit: "ms", wants: "less" },
        ];
      },
      async dispose() {
        client.close();
        await server.dispose();
      },
    };
  },
};
