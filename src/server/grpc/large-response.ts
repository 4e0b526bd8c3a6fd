// SPDX-License-Identifier: Apache-2.0

import { bytesIn } from "../../base/bytes.ts";
import { GrpcCode } from "../../base/grpc-code.ts";
import type { Steps } from "../../base/steps.ts";
import { WireWriter } from "../../base/wire-writer.ts";
import { heldBytesOf, type OperationResult } from "../../core/apply/index.ts";
import type { KvView } from "../../core/mvcc/index.ts";
import type { UnaryCall } from "../h2/index.ts";
import {
  framedResponse,
  writeKv,
  writeRangeEnd,
  writeResultBody,
  writeSucceeded,
} from "./kv/kv-encoding.ts";
import { PAGE_BYTES, ResponsePages } from "./kv/response-pages.ts";
import { writeInnerHeader } from "./response-header.ts";

/** Pairs encoded in one step. */
const PAIRS_PER_STEP = 1000;
export const LARGE_BYTES: number = 64 * 1024;
const FIRST_PAGE_BYTES = 1024;
const RANGE_PAIRS_FIELD = 2;
const DELETED_PAIRS_FIELD = 3;

/** The client must not conclude that nothing was written. */
export const APPLIED = "the request was applied, but its response is lost";

export function failApplied(call: UnaryCall, cause: string): void {
  call.fail(GrpcCode.resourceExhausted, `etcdx: ${APPLIED}: ${cause}`);
}

/** A call, and what its client is told if the response does not fit in memory. */
interface Receiver {
  readonly call: UnaryCall;
  readonly consequence: string | undefined;
}

export function heldBytesIn(result: OperationResult): number {
  return heldBytesUpTo(result, Number.POSITIVE_INFINITY);
}

/** Whether a response has to be counted against the memory limit. */
export function isLargeResult(result: OperationResult): boolean {
  return heldBytesUpTo(result, LARGE_BYTES) > LARGE_BYTES;
}

function heldBytesUpTo(result: OperationResult, bytesMax: number): number {
  let bytes = 0;
  if (result.kind === "txn") {
    for (const each of result.responses) bytes += heldBytesUpTo(each, bytesMax - bytes);
  } else if (result.kind === "put") {
    if (result.previous !== undefined) bytes = heldBytesOf(result.previous);
  } else {
    for (const kv of result.kind === "range" ? result.kvs : result.previous) {
      if (bytes > bytesMax) break;
      bytes += heldBytesOf(kv);
    }
  }
  return bytes;
}

/** Encodes and sends a response in steps; returns its size, or 0 if it was not sent. */
export function* respondInSteps(
  receiver: Receiver,
  result: OperationResult,
  header: Uint8Array,
): Steps<number> {
  const { call, consequence } = receiver;
  const isHeld = call.reserveResponseBytes(heldBytesIn(result), consequence);
  const body = isHeld ? yield* bodyOf(receiver, result) : [];
  if (call.ended) {
    call.release();
    return 0;
  }
  const pieces = [header, ...body];
  const bytes = bytesIn(pieces);
  call.respondPages(pieces);
  return bytes;
}

/** The fields after the header; incomplete if the call has ended. */
function* bodyOf(receiver: Receiver, result: OperationResult): Steps<readonly Uint8Array[]> {
  const { call, consequence } = receiver;
  const pages = new ResponsePages(() => new WireWriter(FIRST_PAGE_BYTES));
  switch (result.kind) {
    case "txn": {
      writeSucceeded(pages.writer, result.succeeded);
      const pieces = [...pages.parts];
      for (const response of result.responses) {
        const header = new WireWriter();
        writeInnerHeader(header, response.revision);
        const body = yield* bodyOf(receiver, response);
        pieces.push(...framedResponse(response.kind, [header.view(), ...body]));
        if (call.ended) break;
        yield;
      }
      return pieces;
    }
    case "range":
      yield* writeAll(receiver, pages, result.kvs, (kv) =>
        writeKv(pages.writer, RANGE_PAIRS_FIELD, kv, result.projection),
      );
      writeRangeEnd(pages.writer, result);
      break;
    case "deleteRange":
      writeResultBody(pages.writer, { ...result, previous: [] });
      yield* writeAll(receiver, pages, result.previous, (kv) =>
        writeKv(pages.writer, DELETED_PAIRS_FIELD, kv, "full"),
      );
      break;
    case "put":
      writeResultBody(pages.writer, result);
  }
  call.reserveResponseBytes(pages.writer.length, consequence);
  return pages.parts;
}

function* writeAll(
  { call, consequence }: Receiver,
  pages: ResponsePages,
  kvs: readonly KvView[],
  write: (kv: KvView) => void,
): Steps<void> {
  let pairs = 0;
  for (const kv of kvs) {
    write(kv);
    if (++pairs % PAIRS_PER_STEP !== 0 && pages.writer.length < PAGE_BYTES) continue;
    if (!call.reserveResponseBytes(pages.turn(), consequence)) return;
    yield;
  }
}
