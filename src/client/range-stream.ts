// SPDX-License-Identifier: Apache-2.0

import {
  KVService,
  type RangeRequest,
  RangeResponse,
  RangeStreamResponse,
} from "../api/gen/etcdserverpb.ts";
import type { KeyValue } from "../api/gen/mvccpb.ts";
import type { Init } from "../api/message-codec.ts";
import { GrpcCode } from "../api/rpc-errors.ts";
import { timerDelay } from "../base/timer-delay.ts";
import type { Client } from "./client.ts";
import { RpcError } from "./errors.ts";
import type { CallOptions } from "./options.ts";

/** The parts of a range as they arrive. */
async function* answers(
  client: Client,
  request: Init<RangeRequest>,
  options: CallOptions,
): AsyncGenerator<RangeResponse> {
  const connection = await client.connected(options);
  const method = KVService.rangeStream;
  const stream = connection.serverStream(method.path, method.request.encode(request), options);
  try {
    for await (const message of stream) {
      const piece = RangeStreamResponse.decode(message).rangeResponse;
      if (piece !== undefined) yield piece;
    }
  } finally {
    stream.cancel();
  }
}

/**
 * Merges the parts of a range: pairs from all parts, header, count and more from the part that has
 * them.
 * @throws {RpcError} if the call failed
 */
export async function rangeStream(
  client: Client,
  request: Init<RangeRequest>,
  options: CallOptions = {},
): Promise<RangeResponse> {
  const whole = RangeResponse.create();
  for await (const piece of answers(client, request, options)) {
    // One by one: a part may have more pairs than a call can have arguments.
    for (const pair of piece.kvs) whole.kvs.push(pair);
    whole.header = piece.header ?? whole.header;
    whole.count = piece.count || whole.count;
    whole.more = piece.more || whole.more;
  }
  return whole;
}

/**
 * The pairs of a range of any size, as they arrive; reads only as many as the caller consumes.
 * @param patienceMs time limit of the server for each part
 * @throws {RpcError} if the call failed
 */
export async function* rangePieces(
  client: Client,
  request: Init<RangeRequest>,
  patienceMs: number,
): AsyncGenerator<readonly KeyValue[]> {
  const stop = new AbortController();
  const pieces = answers(client, request, { signal: stop.signal });
  try {
    for (;;) {
      const timer = setTimeout(() => stop.abort(), timerDelay(patienceMs));
      const piece = await pieces.next().finally(() => clearTimeout(timer));
      if (piece.done === true) return;
      yield piece.value.kvs;
    }
  } catch (error) {
    if (!stop.signal.aborted) throw error;
    throw new RpcError(GrpcCode.deadlineExceeded, "context deadline exceeded", { cause: error });
  } finally {
    stop.abort();
  }
}
