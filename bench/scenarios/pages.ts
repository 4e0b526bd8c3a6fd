// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../src/api/gen/etcdserverpb.ts";
import { invariant } from "../../src/base/invariant.ts";
import { GrpcClient } from "../../test/support/harness/grpc-client.ts";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { ServerProcess } from "../../test/support/harness/server-process.ts";
import { keyAt } from "../rows.ts";
import { putKeys } from "./preload.ts";
import type { Bout, Scenario, Size } from "./scenario.ts";
import { putsUntil } from "./steady-load.ts";

const keysMax = 100_000;
const pagePairs = 500;
const deadlineMs = 60_000;

/** Milliseconds to read all keys in pages, all at the revision of the first, as Kubernetes does. */
async function pagesMillis(server: ServerProcess, keys: number): Promise<number> {
  const client = new GrpcClient(server.endpoint);
  try {
    const rangeEnd = keyAt(keys);
    const startedAt = performance.now();
    let key = keyAt(0);
    let revision = 0;
    for (let left = keys; left > 0; left -= pagePairs) {
      const request = { key, rangeEnd, revision, limit: pagePairs };
      const page = await client.unary(KVService.range, request, { deadlineMs });
      invariant(page.count === left, `the count of a page is ${page.count}, not ${left}`);
      revision ||= page.header?.revision ?? 0;
      key = Buffer.concat([page.kvs.at(-1)?.key ?? key, new Uint8Array(1)]);
    }
    return performance.now() - startedAt;
  } finally {
    client.close();
  }
}

/** A large list that is read in pages. */
export const pages: Scenario = {
  name: "pages",
  asked: { "list by pages of 500": "≤ 1.0×", "the same beside a client that puts": "≤ 1.0×" },
  async open(command: ServerCommand, { keys, parentDir }: Size): Promise<Bout> {
    const server = await ServerProcess.start(command, { parentDir });
    const count = Math.min(keys, keysMax);
    await putKeys(server, count);
    return {
      async round() {
        const alone = await pagesMillis(server, count);
        const beside = pagesMillis(server, count);
        await putsUntil(server, { connections: 1, inFlight: 1 }, count, beside);
        return [
          { row: "list by pages of 500", value: alone, unit: "ms", wants: "less" },
          {
            row: "the same beside a client that puts",
            value: await beside,
            unit: "ms",
            wants: "less",
          },
        ];
      },
      dispose: () => server.dispose(),
    };
  },
};
