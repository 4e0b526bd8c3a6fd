// SPDX-License-Identifier: Apache-2.0

import {
  KVService,
  MaintenanceService,
  type WatchCreateRequest,
  type WatchResponse,
} from "../../api/gen/etcdserverpb.ts";
import type { Init } from "../../api/message-codec.ts";
import { GrpcCode, rpcErrors } from "../../api/rpc-errors.ts";
import { OperatingError } from "../../base/operating-error.ts";
import {
  type CallOptions,
  type Client,
  isRpcError,
  RpcError,
  statusDetails,
  WATCH_DEADLINE_MS,
  WatchRefusedError,
  WatchSession,
} from "../../client/index.ts";

/** A member ignores the request while the watch is behind, so it is repeated. */
const PROGRESS_MS = 50;
/** These releases can report progress for a watch that is behind. */
const EARLY_PROGRESS = /^3\.5\.(\d|1[0-2])$/;
/** They serve a watch that is behind every 100 ms. */
const EARLY_PROGRESS_QUIET_MS = 2000;

export interface PastOptions extends CallOptions {
  /** For a server that reports progress too early: the history has ended after this long without a past event. */
  readonly quietMs?: number;
  /** The cluster's revision, if the caller has just read it. */
  readonly current?: number;
}

/**
 * The answers of a watch that starts in the past, up to the current revision. If the history is
 * compacted, it ends earlier with an answer that has the compact revision. A start among the
 * revisions that a restore skipped moves to the next one that exists.
 * Commands use `ClusterHistory`, which limits how far back a watch starts.
 * @throws {RpcError} if nothing arrives until the deadline, which each response extends up to `WATCH_DEADLINE_MS`
 */
export async function* watchPast(
  client: Client,
  createRequest: Init<WatchCreateRequest>,
  options: PastOptions,
): AsyncGenerator<WatchResponse> {
  const { key = "", startRevision = 0 } = createRequest;
  let isFirst = true;
  for await (const response of watchOnce(client, createRequest, options)) {
    const { compactRevision } = response;
    const mayBeSkipped = isFirst && compactRevision !== 0;
    if (
      mayBeSkipped &&
      (await oldestRevision(client, key, { ...options, current: 0 })) <= startRevision
    ) {
      yield* watchOnce(client, { ...createRequest, startRevision: compactRevision }, options);
      return;
    }
    isFirst = false;
    yield response;
  }
}

async function* watchOnce(
  client: Client,
  createRequest: Init<WatchCreateRequest>,
  { deadlineMs = Number.POSITIVE_INFINITY, quietMs = 0, current = 0, ...options }: PastOptions,
): AsyncGenerator<WatchResponse> {
  // Waiting for silence does not count against the timeout.
  deadlineMs += quietMs;
  const patienceMs = deadlineMs - Date.now();
  if (current === 0 && (createRequest.startRevision ?? 0) > 1) {
    // A watch that starts in the future gets no response to a progress request.
    const request = { key: createRequest.key ?? "" };
    const reading = { ...options, ...(Number.isFinite(deadlineMs) && { deadlineMs }) };
    const { header } = await client.call(KVService.range, request, {
      ...reading,
      repeatable: true,
    });
    current = header?.revision ?? 0;
    if (current < (createRequest.startRevision ?? 0)) return;
  }
  const stop = new AbortController();
  const endMs = Date.now() + Math.max(WATCH_DEADLINE_MS, patienceMs);
  const session = new WatchSession(client, { ...options, signal: stop.signal, deadlineMs: endMs });
  let isLate = false;
  const timer = setInterval(() => {
    isLate = Date.now() >= Math.min(deadlineMs, endMs);
    if (isLate) stop.abort();
    else void session.requestProgress();
  }, PROGRESS_MS);
  try {
    const answers = await session.watch(createRequest);
    let pastEventMs = performance.now();
    for await (const answer of answers) {
      const isPresent = answer.events.length === 0 && answer.compactRevision === 0;
      // The watch may be on another member than the read, and that one may be behind.
      if (isPresent && (answer.header?.revision ?? current) < current) continue;
      if (isPresent && performance.now() - pastEventMs < quietMs) continue;
      if (isPresent) return;
      deadlineMs = Number.POSITIVE_INFINITY;
      yield answer;
      deadlineMs = Date.now() + patienceMs;
      if ((answer.events[0]?.kv?.modRevision ?? 0) <= current) pastEventMs = performance.now();
    }
    if (isLate) throw new RpcError(GrpcCode.deadlineExceeded, "context deadline exceeded");
  } catch (error) {
    if (error instanceof WatchRefusedError) {
      throw new OperatingError(statusDetails(error.message), { cause: error });
    }
    // At its deadline, a member cancels the stream.
    if (!isLate && Date.now() < endMs) throw error;
    throw new RpcError(GrpcCode.deadlineExceeded, "context deadline exceeded", { cause: error });
  } finally {
    clearInterval(timer);
    stop.abort();
  }
}

/** The `quietMs` that this server needs. */
export async function quietMsOf(client: Client, options: CallOptions): Promise<number> {
  const optional = { ...options, isOptional: true };
  const status = client.call(MaintenanceService.status, {}, optional);
  // Later releases may show their status only to root.
  const { version = "" } = (await status.catch(() => undefined)) ?? {};
  return EARLY_PROGRESS.test(version) ? EARLY_PROGRESS_QUIET_MS : 0;
}

/** False if a revision has been compacted, or a restore has skipped it. */
export async function isReadable(
  client: Client,
  key: Uint8Array | string,
  revision: number,
  options: CallOptions,
  serializable = false,
): Promise<boolean> {
  const request = { key, revision, serializable, countOnly: true };
  try {
    await client.call(KVService.range, request, { ...options, repeatable: true, isOptional: true });
    return true;
  } catch (error) {
    if (isRpcError(error, rpcErrors.compacted)) return false;
    throw error;
  }
}

/**
 * The oldest readable revision. etcd returns it only to a watch that starts earlier, and reads nothing for
 * such a watch. Without a compaction, that watch would read the whole store.
 */
export async function oldestRevision(
  client: Client,
  key: Uint8Array | string,
  options: PastOptions,
): Promise<number> {
  if (await isReadable(client, key, 1, options, true)) return 1;
  for await (const { compactRevision } of watchOnce(client, { key, startRevision: 1 }, options)) {
    if (compactRevision !== 0) return compactRevision;
    // The first answer is enough.
    break;
  }
  return 1;
}

export function compactedMeanwhile(revision: number): OperatingError {
  const text = `the history was compacted to revision ${revision} while it was being read; try again`;
  return new OperatingError(text);
}
