// SPDX-License-Identifier: Apache-2.0
// Runs in a separate process, which does nothing else: keeps this many puts in flight, then prints
// the results. Arguments: port, connections, puts in flight on each, seconds.

import { setTimeout as delay } from "node:timers/promises";
import { UnaryConnection } from "../test/support/harness/unary-connection.ts";
import { keyAt, put } from "./rows.ts";

const KEYS = 10_000;

export interface PutCounts {
  sent: number;
  succeeded: number;
  /** Puts with an error, such as too many requests or a timeout. */
  failed: number;
}

const [port = 0, connections = 0, inFlight = 0, seconds = 0] = process.argv.slice(2).map(Number);
const counts: PutCounts = { sent: 0, succeeded: 0, failed: 0 };
const source = {
  next: () => ({ path: put.path, message: put.frame(keyAt(counts.sent++ % KEYS)) }),
  ended: (_call: object, _micros: number, responseBytes: number) => {
    counts[responseBytes < put.answerBytesMin ? "failed" : "succeeded"]++;
  },
  failed: (error: Error) => {
    throw error;
  },
};
const opened = await Promise.all(
  Array.from({ length: connections }, () => UnaryConnection.open(port, inFlight, source)),
);
for (const connection of opened) connection.pump();
await delay(seconds * 1000);
for (const connection of opened) connection.close();
console.log(JSON.stringify(counts));
