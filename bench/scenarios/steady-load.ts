// SPDX-License-Identifier: Apache-2.0

import type { ServerProcess } from "../../test/support/harness/server-process.ts";
import {
  type CallSource,
  type UnaryCall,
  UnaryConnection,
} from "../../test/support/harness/unary-connection.ts";
import { type LatencySummary, summarize } from "../latency.ts";
import { type Shape, tooShort } from "../load.ts";
import { keyAt, type Operation, preload } from "../rows.ts";

/** The maximum number of latencies kept; enough for minutes with 10 connections. */
const samplesMax = 4_000_000;

/** Requests of one kind; each uses the key of its number modulo `keyCount`. */
export interface SteadyLoad {
  readonly operation: Operation;
  readonly shape: Shape;
  readonly keyCount: number;
}

/** Sends puts until `until` resolves, and waits for the pending answers. */
export function putsUntil(
  server: ServerProcess,
  shape: Shape,
  keyCount: number,
  until: Promise<unknown>,
): Promise<LatencySummary> {
  return requestsUntil(server.ports.client, { operation: preload, shape, keyCount }, until);
}

/** Sends requests with constant concurrency until `until` resolves. */
export async function requestsUntil(
  port: number,
  { operation, shape, keyCount }: SteadyLoad,
  until: Promise<unknown>,
): Promise<LatencySummary> {
  const failure = Promise.withResolvers<never>();
  const micros = new Float64Array(samplesMax);
  let sent = 0;
  let answers = 0;
  let isOver = false;
  const idle = Promise.withResolvers<void>();
  const finishWhenIdle = (): void => {
    if (isOver && answers === sent) idle.resolve();
  };
  const { path, answerBytesMin } = operation;
  const source: CallSource<UnaryCall> = {
    next() {
      if (isOver) return undefined;
      sent += 1;
      return { path, message: operation.frame(keyAt((sent - 1) % keyCount)) };
    },
    ended(_call, took, answerBytes) {
      if (answerBytes < answerBytesMin) return failure.reject(tooShort(answerBytes));
      if (answers < samplesMax) micros[answers] = took;
      answers += 1;
      finishWhenIdle();
    },
    failed: (error) => failure.reject(error),
  };
  const opened = await Promise.all(
    Array.from({ length: shape.connections }, () =>
      UnaryConnection.open(port, shape.inFlight, source),
    ),
  );
  try {
    for (const connection of opened) connection.pump();
    await Promise.race([until, failure.promise]);
    isOver = true;
    finishWhenIdle();
    await Promise.race([idle.promise, failure.promise]);
    return summarize(micros.subarray(0, Math.min(answers, samplesMax)));
  } finally {
    for (const connection of opened) connection.close();
  }
}
