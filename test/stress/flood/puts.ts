// SPDX-License-Identifier: Apache-2.0
// Runs in a separate process, which does nothing else: keeps this many puts in flight, then prints
// the results. Arguments: port, connections, puts in flight on each, seconds.

import { keyAt, operations } from "../../../bench/rows.ts";
import { UnaryConnection } from "../../support/harness/unary-connection.ts";

const KEYS = 10_000;

/** The results of the puts, printed as JSON. */
export interface PutCounts {
  answered: number;
  /** Puts with an error, such as too many requests or a timeout. */
  refused: number;
  slowestMs: number;
}

const [port = 0, connections = 0, inFlight = 0, seconds = 0] = process.argv.slice(2).map(Number);
const [put] = operations;
if (put?.name !== "put") throw new Error("put is not the first operation");
const counts: PutCounts = { answered: 0, refused: 0, slowestMs: 0 };
const firstResponse = Promise.withResolvers<void>();
let sent = 0;
const source = {
  next: () => ({ path: put.path, message: put.frame(keyAt(sent++ % KEYS)) }),
  ended: (_call: object, micros: number, answerBytes: number) => {
    firstResponse.resolve();
    if (answerBytes < put.answerBytesMin) {
      counts.refused++;
      return;
    }
    counts.answered++;
    counts.slowestMs = Math.max(counts.slowestMs, micros / 1000);
  },
  failed: (error: Error) => {
    throw error;
  },
};
const opened = await Promise.all(
  Array.from({ length: connections }, () => UnaryConnection.open(port, inFlight, source)),
);
for (const connection of opened) connection.pump();
await new Promise((resolve) => setTimeout(resolve, seconds * 1000));
await firstResponse.promise;
for (const connection of opened) connection.close();
console.log(JSON.stringify(counts));
