// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import { KVService, MaintenanceService } from "../../src/api/gen/etcdserverpb.ts";
import type { Figure } from "../report.ts";
import { put } from "../rows.ts";
import { fileBytesOf } from "./file-bytes.ts";
import { localReadsUntil } from "./local-reads.ts";
import { LONG_CALL, millisOf, startMember } from "./members.ts";
import type { Scenario } from "./scenario.ts";
import { putsUntil, sendRequests } from "./steady-load.ts";

const REVISIONS_PER_KEY = 3;

export const maintenance: Scenario = {
  name: "maintenance",
  text: "A member with 300,000 revisions of 100,000 keys is compacted and then defragmented, while ten clients write and one sends serializable reads.",
  seconds: 22,
  async round(context) {
    const { keys: keyCount, seconds } = context;
    const { server, client } = await startMember(context);
    const port = server.ports.client;
    await sendRequests(port, put, keyCount, keyCount * REVISIONS_PER_KEY);
    const during = async (phase: string, work: () => Promise<unknown>): Promise<Figure[]> => {
      const done = millisOf(work);
      const [puts, reads] = await Promise.all([
        putsUntil(server, keyCount, done),
        localReadsUntil({ port, keyCount }, done),
      ]);
      return [
        { row: `${phase}: duration, ms`, value: await done },
        { row: `${phase}: put p99, ms`, value: puts.p99Micros / 1000 },
        { row: `${phase}: slowest put, ms`, value: puts.maxMicros / 1000 },
        { row: `${phase}: slowest read, ms`, value: reads.maxMicros / 1000 },
      ];
    };
    const status = () => client.unary(MaintenanceService.status, {}, LONG_CALL);
    const [, ...before] = await during("before", () => delay(seconds * 1000));
    const compact = { revision: (await status()).header?.revision ?? 0, physical: true };
    return [
      ...before,
      ...(await during("compaction", () => client.unary(KVService.compact, compact, LONG_CALL))),
      ...(await during("defrag", () => client.unary(MaintenanceService.defragment, {}, LONG_CALL))),
      { row: "store after defrag, MB", value: (await fileBytesOf(server.url)) / 1e6 },
    ];
  },
};
