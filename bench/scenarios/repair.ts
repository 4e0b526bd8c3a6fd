// SPDX-License-Identifier: Apache-2.0

import { randomBytes } from "node:crypto";
import { statSync, truncateSync } from "node:fs";
import { KVService } from "../../src/api/gen/etcdserverpb.ts";
import { dataPaths } from "../../src/member/index.ts";
import { LONG_CALL, millisOf, startThree } from "./members.ts";
import type { Scenario } from "./scenario.ts";

/** With the default of 100,000 keys, 1 GiB. */
const VALUE_BYTES = 10_800;
const PUTS_PER_TXN = 100;

export const repair: Scenario = {
  name: "repair",
  text: "Three members with `--rejoin` have 1 GiB of values. One is killed, its store is truncated, and it is started again.",
  needsEtcdx: true,
  seconds: 60,
  isOptional: true,
  async round(context) {
    const cluster = await startThree(context, { args: ["--rejoin"] });
    const leader = await cluster.leader();
    const value = randomBytes(VALUE_BYTES);
    await cluster.ask(leader, async (client) => {
      for (let first = 0; first < context.keys; first += PUTS_PER_TXN) {
        const success = Array.from({ length: PUTS_PER_TXN }, (_, at) => ({
          requestPut: { key: Buffer.from(`key/${first + at}`), value },
        }));
        await client.unary(KVService.txn, { success }, LONG_CALL);
      }
    });
    const follower = (leader + 1) % cluster.members.length;
    await cluster.kill(follower);
    const { storeFile } = dataPaths(cluster.member(follower).dataDir, undefined);
    const { size } = statSync(storeFile);
    truncateSync(storeFile, Math.floor(size / 2));
    const repairMs = await millisOf(() => cluster.run(follower));
    await cluster.sameHash();
    return [
      { row: "store file, MiB", value: size / 2 ** 20 },
      { row: "start until the first linearizable read, ms", value: repairMs },
    ];
  },
};
