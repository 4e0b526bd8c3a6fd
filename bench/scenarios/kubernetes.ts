// SPDX-License-Identifier: Apache-2.0

import { KVService, WatchService } from "../../src/api/gen/etcdserverpb.ts";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { ServerProcess } from "../../test/support/harness/server-process.ts";
import { StreamConnection } from "../../test/support/harness/stream-connection.ts";
import { residentMegabytes } from "../process-memory.ts";
import { keyAt, type Operation, operations, preload } from "../rows.ts";
import { messageOf, putKeys } from "./preload.ts";
import type { Bout, Scenario, Size } from "./scenario.ts";
import { requestsUntil } from "./steady-load.ts";

const keysMax = 20_000;
const watchers = 10;
const pagePairs = 500;

/** A page of a list that starts at the given key. */
const page: Operation = {
  ...{ name: "page", path: KVService.range.path, isWrite: false, answerBytesMin: 6 },
  frame: (key) => messageOf(KVService.range, { key, rangeEnd: Uint8Array.of(0), limit: pagePairs }),
};

function named(name: string): Operation {
  return operations.find((each) => each.name === name) ?? preload;
}

/**
 * A load like that of kube-apiserver: mostly gets and lists, updates by txn, and watches over all
 * keys.
 */
export const kubernetes: Scenario = {
  name: "kubernetes",
  asked: { "txn: p99": "≤ 1.0×", gets: "≥ 1.0×" },
  async open(command: ServerCommand, { keys, parentDir, seconds }: Size): Promise<Bout> {
    const server = await ServerProcess.start(command, { parentDir });
    const keyCount = Math.min(keys, keysMax);
    await putKeys(server, keyCount);
    const { client: port } = server.ports;
    const failure = Promise.withResolvers<never>();
    const connection = await StreamConnection.open(port, failure.reject);
    const createRequest = { key: keyAt(0), rangeEnd: Uint8Array.of(0) };
    for (let at = 0; at < watchers; at++) {
      const stream = connection.stream(WatchService.watch.path, () => {});
      stream.send(messageOf(WatchService.watch, { createRequest }));
    }
    return {
      async round() {
        const rest = new Promise((resolve) => setTimeout(resolve, seconds * 1000));
        const over = Promise.race([rest, failure.promise]);
        const load = (operation: Operation, connections: number) =>
          requestsUntil(port, { operation, shape: { connections, inFlight: 1 }, keyCount }, over);
        const [gets, lists, txns] = await Promise.all([
          load(named("range"), 7),
          load(page, 1),
          load(named("txn"), 1),
        ]);
        return [
          { row: "gets", value: gets.count / seconds, unit: "/s", wants: "more" },
          { row: "gets: p99", value: gets.p99Micros / 1000, unit: "ms", wants: "less" },
          { row: "pages of 500: mean", value: lists.meanMicros / 1000, unit: "ms", wants: "less" },
          { row: "txn: mean", value: txns.meanMicros / 1000, unit: "ms", wants: "less" },
          { row: "txn: p99", value: txns.p99Micros / 1000, unit: "ms", wants: "less" },
          { row: "resident", value: residentMegabytes(server.pid), unit: "MB", wants: "less" },
        ];
      },
      async dispose() {
        connection.close();
        await server.dispose();
      },
    };
  },
};
