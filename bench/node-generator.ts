// SPDX-License-Identifier: Apache-2.0

import {
  type CallSource,
  type UnaryCall,
  UnaryConnection,
} from "../test/support/harness/unary-connection.ts";
import { summarize } from "./latency.ts";
import { type LoadGenerator, type LoadOrder, type LoadResult, tooShort } from "./load.ts";

async function run(order: LoadOrder): Promise<LoadResult> {
  const finished = Promise.withResolvers<void>();
  const micros = new Float64Array(order.count);
  let sent = 0;
  let answers = 0;
  const { port, path, answerBytesMin } = order;
  const source: CallSource<UnaryCall> = {
    next() {
      if (sent === order.count) return undefined;
      sent += 1;
      return { path, message: order.frameAt(sent - 1) };
    },
    ended(_call, took, answerBytes) {
      if (answerBytes < answerBytesMin) return finished.reject(tooShort(answerBytes));
      micros[answers] = took;
      answers += 1;
      if (answers === order.count) finished.resolve();
    },
    failed: finished.reject,
  };
  const { connections, inFlight } = order.shape;
  const opened = await Promise.all(
    Array.from({ length: connections }, () => UnaryConnection.open(port, inFlight, source)),
  );
  try {
    const startedAt = performance.now();
    for (const connection of opened) connection.pump();
    await finished.promise;
    const seconds = (performance.now() - startedAt) / 1000;
    return { seconds, latency: summarize(micros) };
  } finally {
    for (const connection of opened) connection.close();
  }
}

/**
 * Load from this process: unlike with h2load, every request can have a different key. One thread
 * sends and reads everything, so with many requests in flight the generator limits the results.
 */
export const nodeGenerator: LoadGenerator = { name: "node", run };
