// SPDX-License-Identifier: Apache-2.0

import type { IncomingMessage } from "node:http";
import { errorText } from "../../../base/error-text.ts";
import { WireReader } from "../../../base/wire-reader.ts";
import { PAGE_FORMAT } from "../../../core/backend/index.ts";
import {
  decodeMessage,
  type Message,
  MessageType,
  type Snapshot,
} from "../../../core/raft/index.ts";
import type { ArrivingState } from "../../bootstrap/index.ts";
import { type Http1Endpoint, respondError } from "../../http/index.ts";
import { plain } from "../frames.ts";
import type { RaftRoutes } from "../raft-routes.ts";
import { PAGE_FORMAT_HEADER } from "./page-format.ts";

const LENGTH_BYTES = 8;
/** etcd's limit for the message before the database. */
const MESSAGE_BYTES_MAX = 64 * 1024 * 1024;

export interface SnapshotRouteOptions {
  readonly routes: RaftRoutes;
  /** Makes the state after the message durable on disk, and returns its snapshot. Rejects if that fails. */
  readonly keep: (message: Message, state: ArrivingState) => Promise<Snapshot>;
  readonly receive: (message: Message) => void;
}

/** `/raft/snapshot`: a message and its state. */
export function snapshotRoute({ routes, keep, receive }: SnapshotRouteOptions): Http1Endpoint {
  return async (request, response) => {
    if (!routes.admits("POST", request, response)) return;
    const body = new MessageAndRest(request);
    let message: Message;
    try {
      message = decodeMessage(new WireReader(await body.message()));
    } catch (error) {
      return respondError(response, 400, `failed to decode raft message (${errorText(error)})`);
    }
    if (message.type !== MessageType.MsgSnap || message.snapshot === undefined) {
      return respondError(response, 400, "wrong raft message type");
    }
    const form = request.headers[PAGE_FORMAT_HEADER.toLowerCase()];
    if (form !== undefined && form !== PAGE_FORMAT) {
      return respondError(response, 400, `the store of this member has the form ${PAGE_FORMAT}`);
    }
    let snapshot: Snapshot;
    // The rest takes as long as the disk needs; the sender waits for the response.
    try {
      snapshot = await keep(message, { isPageSnapshot: form !== undefined, bytes: body.rest() });
    } catch (error) {
      return respondError(response, 500, `failed to save KV snapshot (${errorText(error)})`);
    }
    receive({ ...message, snapshot });
    response.statusCode = 204;
    response.end();
  };
}

/** A body that begins with one message of a given length. */
class MessageAndRest {
  readonly #chunks: AsyncIterator<Buffer>;
  #rest: Buffer = Buffer.alloc(0);

  constructor(request: IncomingMessage) {
    this.#chunks = request[Symbol.asyncIterator]();
  }

  async message(): Promise<Uint8Array> {
    const head = await this.#take(LENGTH_BYTES);
    const length = head.readBigUInt64BE();
    if (length > MESSAGE_BYTES_MAX) throw new RangeError(`a message of ${length} bytes`);
    return plain(await this.#take(Number(length)));
  }

  async *rest(): AsyncGenerator<Uint8Array> {
    if (this.#rest.length > 0) yield this.#rest;
    for (;;) {
      const { done, value } = await this.#chunks.next();
      if (done === true) return;
      yield value;
    }
  }

  async #take(count: number): Promise<Buffer> {
    const chunks = [this.#rest];
    let bytes = this.#rest.length;
    while (bytes < count) {
      const { done, value } = await this.#chunks.next();
      if (done === true) throw new RangeError("the body ends early");
      chunks.push(value);
      bytes += value.length;
    }
    const all = Buffer.concat(chunks);
    this.#rest = all.subarray(count);
    return all.subarray(0, count);
  }
}
