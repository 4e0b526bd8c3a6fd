// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { WatchStream } from "../../../src/client/index.ts";
import { ProxyProcess } from "../../../test/support/harness/proxy-process.ts";
import type { Figure } from "../../report.ts";
import type { Scenario } from "../scenario.ts";
import {
  ALL,
  clientOf,
  cpuMillisOf,
  fill,
  filledMember,
  keyOf,
  repeat,
  requireCount,
} from "./data.ts";

const CALLERS = 32;
const WAIT_MS_MAX = 120_000;
const [LIST_KEYS, LARGE_VALUE] = [1000, Buffer.alloc(1_000_000, "v")];

export const proxy: Scenario = {
  name: "proxy",
  text: "The CPU time of each server's gRPC proxy, in front of a member with 100,000 keys. The gets fill its cache.",
  seconds: 15,
  starts: 3,
  async round(context) {
    const { keys, cleanup, command } = context;
    const { server } = await filledMember(context);
    const started = await ProxyProcess.start(command, server.endpoint, [
      `--data-dir=${context.directory}/proxy`,
    ]);
    cleanup.defer(() => started.close());
    const client = clientOf(context, started.endpoint);
    const get = async (at: number) =>
      requireCount("keys", (await client.call(KVService.range, { key: keyOf(at) })).kvs.length, 1);
    const list = async (at: number) => {
      const range = { key: keyOf(at * LIST_KEYS), rangeEnd: keyOf((at + 1) * LIST_KEYS) };
      requireCount(
        "listed keys",
        (await client.call(KVService.range, range)).kvs.length,
        LIST_KEYS,
      );
    };
    const watch = async () => {
      const request = { createRequest: { ...ALL, startRevision: 1 } };
      let count = 0;
      for await (const { events } of new WatchStream(client, request, {
        deadlineMs: Date.now() + WAIT_MS_MAX,
      })) {
        count += events.length;
        if (count >= keys) break;
      }
      requireCount("events", count, keys);
    };
    const putLarge = (at: number) =>
      client.call(KVService.put, { key: `/large/${at}`, value: LARGE_VALUE });
    const rows = {
      "a watch of 100,000 past events": watch,
      "100 lists of 1,000 keys": () => repeat(keys / LIST_KEYS, 1, list),
      "10,000 gets": () => repeat(keys / 10, CALLERS, get),
      "100 transactions of 100 puts": () => fill(client, keys / 10),
      "50 puts of 1 MB": () => repeat(context.isSmoke ? 1 : 50, 1, putLarge),
    };
    const figures: Figure[] = [];
    for (const [row, work] of Object.entries(rows))
      figures.push({ row: `${row}, ms`, value: await cpuMillisOf(started.pid, work) });
    return figures;
  },
};
