// SPDX-License-Identifier: Apache-2.0
//
// Under light load, V8 lets garbage grow for many minutes. Node has one function that begins an incremental
// collection: `measureMemory`. V8 begins it after 10 to 20 s; its eager mode would end it in a single pause.

import { getHeapSpaceStatistics, getHeapStatistics } from "node:v8";
import { measureMemory } from "node:vm";
import { BroadcastChannel } from "node:worker_threads";
import { withoutWarnings } from "./without-warnings.ts";

/** A thread collects after both of these growths. The share keeps collections of a large heap rare. */
const GROWTH = { bytes: 4 * 1024 * 1024, share: 0.1 };
/**
 * V8's memory reducer runs after 100 s without a full collection, and discards optimized code. So a member
 * that is in use collects a heap that the reducer could hardly shrink, whether or not it has grown.
 */
const LEAN = { bytesMax: 64 * 1024 * 1024, freeBytesMax: 24 * 1024 * 1024 };

let channel: BroadcastChannel | undefined;
/** The least memory since the last collection; undefined during one. */
let leastBytes: number | undefined = Number.POSITIVE_INFINITY;

/** Without the young generation, which V8 collects often enough. */
function oldHeapBytes(): number {
  return getHeapSpaceStatistics()
    .filter(({ space_name }) => !space_name.startsWith("new_"))
    .reduce((sum, space) => sum + space.space_used_size, 0);
}

const oldBytes = (): number => oldHeapBytes() + getHeapStatistics().external_memory;

function isLean(): boolean {
  const bytes = getHeapStatistics().total_heap_size;
  return bytes <= LEAN.bytesMax && bytes - oldHeapBytes() <= LEAN.freeBytesMax;
}

async function collectIfDue(isInUse: boolean): Promise<void> {
  if (leastBytes === undefined) return;
  const bytes = oldBytes();
  leastBytes = Math.min(leastBytes, bytes);
  const hasGrown = bytes - leastBytes >= Math.max(GROWTH.bytes, GROWTH.share * leastBytes);
  if (!hasGrown && !(isInUse && isLean())) return;
  leastBytes = undefined;
  await withoutWarnings(() => measureMemory());
  leastBytes = oldBytes();
}

/** Makes this thread take part in `collectIncrementally`. */
export function allowIncrementalCollection(): void {
  channel ??= new BroadcastChannel("etcdx incremental collection").unref();
  channel.onmessage = ({ data }) => collectIfDue(data === true);
}

/** Each thread that takes part collects if that is due. Does nothing unless this thread takes part. */
export async function collectIncrementally(isInUse: boolean): Promise<void> {
  if (channel === undefined) return;
  channel.postMessage(isInUse);
  await collectIfDue(isInUse);
}
