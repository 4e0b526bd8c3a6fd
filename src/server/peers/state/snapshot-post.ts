// SPDX-License-Identifier: Apache-2.0

import type { ClientRequest } from "node:http";
import { asError } from "../../../base/error-text.ts";
import { PAGE_FORMAT, PAGE_SNAPSHOT_HASH_BYTES } from "../../../core/backend/index.ts";
import { encoded, encodeMessage, type Message, type Snapshot } from "../../../core/raft/index.ts";
import type { DatabaseStream } from "../../grpc/index.ts";
import { frameHead } from "../frames.ts";
import { type PeerIdentity, requestHeaders } from "../headers.ts";
import { answerTo, type PeerClient } from "../peer-request.ts";
import { PAGE_FORMAT_HEADER } from "./page-format.ts";

/** Time limit for a peer that neither reads nor responds. */
const SILENCE_MS_MAX = 10 * 60 * 1000;
/** After the last byte of a database, a peer may build a store from it at this speed before it responds. */
const IMPORTED_BYTES_PER_MS_MIN = 10_000;
/**
 * Time limit for a peer to say that it reads. A connection may be taken and then forgotten, by a
 * port whose program hangs or a proxy before it: the next attempt finds another one.
 */
const TAKING_MS_MAX = 10_000;

/** A state to send to a peer. */
export interface StateStream extends DatabaseStream {
  /** Its position in the log, and the members there. */
  readonly snapshot: Snapshot;
  /** Whether it is a page snapshot of the store, or else a database of etcd. */
  readonly isPageSnapshot: boolean;
}

export interface SnapshotPost {
  readonly client: PeerClient;
  readonly own: PeerIdentity;
  /** A peer URL of the receiving member. */
  readonly url: string;
  readonly signal: AbortSignal;
  /** Resolves when this many bytes may be sent. */
  readonly pace: (bytes: number) => Promise<void>;
  readonly takingMs?: number;
}

/** Sends a state with its message. Resolves when the peer has it; rejects with the reason. */
export async function postSnapshot(
  { client, own, url, signal, pace, takingMs = TAKING_MS_MAX }: SnapshotPost,
  message: Message,
  state: StateStream,
): Promise<void> {
  const body = encoded(encodeMessage, { ...message, snapshot: state.snapshot });
  const head = frameHead("message", body.length);
  const hashBytes = state.isPageSnapshot ? PAGE_SNAPSHOT_HASH_BYTES : 0;
  const request = client.open({
    url,
    path: "/raft/snapshot",
    method: "POST",
    headers: {
      ...requestHeaders(own),
      ...(state.isPageSnapshot ? { [PAGE_FORMAT_HEADER]: PAGE_FORMAT } : {}),
      "Content-Type": "application/octet-stream",
      "Content-Length": String(head.length + body.length + state.sizeBytes + hashBytes),
      Expect: "100-continue",
    },
    timeoutMs: SILENCE_MS_MAX,
    signal,
  });
  const answered = answerTo(request);
  const taken = untilTaken(request, takingMs);
  // A peer may reject before it has received everything: that response counts, not the broken
  // connection.
  const written = taken
    .then(() => writeAll(request, [head, body], state, pace))
    .catch(() => answered);
  try {
    const [{ status, body: text }] = await Promise.all([answered, written]);
    if (status !== 204)
      throw new Error(`the peer responded with status ${status} ${text.toString().trim()}`);
  } finally {
    request.destroy();
  }
}

/** Resolves when the peer wants the state; rejects if it responds without it, or not at all. */
function untilTaken(request: ClientRequest, limitMs: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      request.destroy(new Error(`the peer has taken the connection, but nothing in ${limitMs} ms`));
    }, limitMs);
    const ended = (): void => {
      clearTimeout(timer);
      reject(new Error("the peer does not want the state"));
    };
    request.once("continue", () => {
      clearTimeout(timer);
      resolve();
    });
    request.once("response", ended);
    request.once("close", ended);
  });
}

async function writeAll(
  request: ClientRequest,
  first: readonly Uint8Array[],
  state: StateStream,
  pace: SnapshotPost["pace"],
): Promise<void> {
  for (const bytes of first) await write(request, bytes);
  for (;;) {
    const chunk = await state.next().catch((error: unknown) => {
      // Otherwise both ends would wait for the other until their time limit.
      request.destroy(asError(error));
      throw error;
    });
    if (chunk.kind === "end") {
      if (state.isPageSnapshot) await write(request, chunk.hash);
      break;
    }
    await pace(chunk.bytes.length);
    await write(request, chunk.bytes);
  }
  request.end();
  if (state.isPageSnapshot) return;
  request.setTimeout(SILENCE_MS_MAX + Math.ceil(state.sizeBytes / IMPORTED_BYTES_PER_MS_MIN));
}

/** Resolves once the bytes have been sent, since their memory is reused then. */
function write(request: ClientRequest, bytes: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    // Node never calls back for a write to a socket that is closing, as after the peer's rejection.
    const closed = (): void => reject(new Error("the connection has closed"));
    request.once("close", closed);
    request.write(bytes, (error) => {
      request.off("close", closed);
      if (error) reject(error);
      else resolve();
    });
  });
}
