// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../src/api/gen/etcdserverpb.ts";
import { anonymousMegabytes } from "../process-memory.ts";
import { keyAt } from "../rows.ts";
import { isEtcdx } from "../servers.ts";
import { LONG_CALL, startMember, trackPeakMemory } from "./members.ts";
import type { Scenario, ScenarioContext } from "./scenario.ts";

const VALUE = new Uint8Array(10_000).fill(0x76);
const PUTS_PER_TXN = 50;
const KEYS_SHARE = 1 / 4;
const LIMIT = "--memory-limit=256MiB";

async function fill(context: ScenarioContext, args: readonly string[]) {
  const { server, client } = await startMember(context, { args });
  const empty = anonymousMegabytes(server.pid);
  const peakMemory = trackPeakMemory([server.pid], context.cleanup);
  for (let first = 0; first < context.keys * KEYS_SHARE; first += PUTS_PER_TXN) {
    const success = Array.from({ length: PUTS_PER_TXN }, (_, at) => ({
      requestPut: { key: keyAt(first + at), value: VALUE },
    }));
    await client.unary(KVService.txn, { success }, LONG_CALL);
  }
  const peak = peakMemory();
  await server.dispose();
  return { empty, peak };
}

export const memory: Scenario = {
  name: "memory",
  text: "The anonymous memory of one member that takes 25,000 values of 10 kB, in transactions of 50.",
  seconds: 10,
  async round(context) {
    const { empty, peak } = await fill(context, []);
    const figures = [
      { row: "empty, MiB", value: empty },
      { row: "peak, MiB", value: peak },
    ];
    if (!isEtcdx(context.command)) return figures;
    const limited = await fill(context, [LIMIT]);
    return [...figures, { row: `peak with \`${LIMIT}\`, MiB`, value: limited.peak }];
  },
};
