// SPDX-License-Identifier: Apache-2.0

import { type LatencySummary, summarize } from "../../test/support/harness/latency.ts";
import type { ServerProcess } from "../../test/support/harness/server-process.ts";
import {
  type CallSource,
  type UnaryCall,
  UnaryConnection,
} from "../../test/support/harness/unary-connection.ts";
import { keyAt, type Operation, put } from "../rows.ts";

/** Number of connections, and of requests in flight on each. */
interface Shape {
  readonly connections: number;
  readonly inFlight: number;
}

export const PIPELINED: Shape = { connections: 100, inFlight: 10 };

/** The maximum number of latencies kept; enough for minutes with 10 connections. */
const samplesMax = 4_000_000;

/** Requests of one kind; each uses the key of its number modulo `keyCount`. */
export interface SteadyLoad {
  readonly operation: Operation;
  readonly shape: Shape;
  readonly keyCount: number;
  /** The load ends after this many requests. */
  readonly count?: number;
}

/** Sends one put at a time on each connection until `until` resolves. */
export function putsUntil(
  server: ServerProcess,
  keyCount: number,
  until: Promise<unknown>,
  connections = 10,
): Promise<LatencySummary> {
  const shape = { connections, inFlight: 1 };
  return requestsUntil(server.ports.client, { operation: put, shape, keyCount }, until);
}

/** Sends `count` pipelined requests. */
export function sendRequests(port: number, operation: Operation, keyCount: number, count: number) {
  const never = new Promise(() => {});
  return requestsUntil(port, { operation, shape: PIPELINED, keyCount, count }, never);
}

/**
 * Sends requests with constant concurrency until `until` resolves, and waits for the pending
 * responses. Throws unless all succeed.
 */
export async function requestsUntil(
  port: number,
  { operation, shape, keyCount, count }: SteadyLoad,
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
      isOver = sent === count;
      return { path, message: operation.frame(keyAt((sent - 1) % keyCount)) };
    },
    ended(_call, took, answerBytes) {
      if (answerBytes < answerBytesMin) {
        return failure.reject(new Error(`a ${operation.name} has failed: ${answerBytes} bytes`));
      }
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
    await Promise.race([until, idle.promise, failure.promise]);
    isOver = true;
    finishWhenIdle();
    await Promise.race([idle.promise, failure.promise]);
    return summarize(micros.subarray(0, Math.min(answers, samplesMax)));
  } finally {
    for (const connection of opened) connection.close();
  }
}
