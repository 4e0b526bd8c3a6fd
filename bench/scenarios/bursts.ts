// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../src/api/gen/etcdserverpb.ts";
import { processCpuMicros } from "../../test/support/harness/process-cpu.ts";
import type { Figure } from "../report.ts";
import { get, keyAt, put } from "../rows.ts";
import { millisOf, startMember } from "./members.ts";
import type { Scenario } from "./scenario.ts";
import { sendRequests } from "./steady-load.ts";

const KEYS = 1000;

export const bursts: Scenario = {
  name: "bursts",
  text: "A minimal client sends 100,000 puts and as many gets of 256 bytes to one member, 1,000 at a time. This shows the member's limit when the client costs little.",
  seconds: 10,
  isOptional: true,
  async round(context) {
    const { server, client } = await startMember(context);
    const revision = async () =>
      (await client.unary(KVService.range, { key: keyAt(0) })).header?.revision ?? Number.NaN;
    const count = Math.max(KEYS, context.keys);
    const figures: Figure[] = [];
    for (const operation of [put, get]) {
      await sendRequests(server.ports.client, operation, KEYS, Math.max(KEYS, count / 5));
      const [first, cpu] = [await revision(), processCpuMicros(server.pid)];
      const millis = await millisOf(() =>
        sendRequests(server.ports.client, operation, KEYS, count),
      );
      const micros = processCpuMicros(server.pid) - cpu;
      const added = (await revision()) - first;
      if (added !== (operation === put ? count : 0)) {
        throw new Error(`${count} ${operation.name}s have added ${added} revisions`);
      }
      figures.push(
        { row: `${operation.name}s per second`, value: (1000 * count) / millis },
        { row: `server CPU per ${operation.name}, µs`, value: micros / count },
      );
    }
    return figures;
  },
};
