// SPDX-License-Identifier: Apache-2.0

import { EMPTY_BUFFER } from "../../base/bytes.ts";
import type { HttpRequest } from "../net/index.ts";
import { isSpace, JsonError, JsonScanner } from "./json-scanner.ts";

const INITIAL_BYTES = 4096;

/** The memory limit of a request, and its accounting. */
export interface BodyLimits {
  readonly bytesMax: number;
  /** Counts the memory of all requests; false if it is too much. */
  hold(bytes: number): boolean;
}

/** A request that would take too much memory. */
export class TooLargeError extends Error {
  override readonly name = "TooLargeError";
}

/** The JSON values of a request's body, one after another, each as soon as it is complete. */
export class JsonDocuments {
  readonly #request: HttpRequest;
  readonly #chunks: AsyncIterator<Buffer>;
  readonly #limits: BodyLimits;
  #rest: Buffer = EMPTY_BUFFER;
  /** The received part of an incomplete value. */
  #kept: Buffer = EMPTY_BUFFER;
  #keptBytes = 0;

  constructor(request: HttpRequest, limits: BodyLimits) {
    this.#request = request;
    this.#chunks = request.iterator({ destroyOnReturn: false });
    this.#limits = limits;
  }

  /**
   * The next value, valid until the following one is requested; undefined after the last. Rejects
   * with a `JsonError` or a `TooLargeError`.
   */
  async next(): Promise<Buffer | undefined> {
    this.release();
    const scanner = new JsonScanner();
    for (;;) {
      if (this.#rest.length === 0) {
        const { done, value } = await this.#chunks.next();
        if (done === true) {
          if (!scanner.hasBegun) return undefined;
          if (!scanner.endsHere) throw new JsonError("unexpected EOF");
          return this.#kept.subarray(0, this.#keptBytes);
        }
        this.#rest = value;
      }
      const bytes = scanner.hasBegun ? this.#rest : withoutSpace(this.#rest);
      const end = scanner.scan(bytes, 0);
      this.#rest = end < 0 ? EMPTY_BUFFER : bytes.subarray(end);
      if (end >= 0 && this.#keptBytes === 0) return bytes.subarray(0, end);
      if (scanner.hasBegun) this.#keep(end < 0 ? bytes : bytes.subarray(0, end));
      if (end >= 0) return this.#kept.subarray(0, this.#keptBytes);
    }
  }

  #keep(bytes: Buffer): void {
    const { bytesMax } = this.#limits;
    const needed = this.#keptBytes + bytes.length;
    if (needed > bytesMax) {
      const remedy = "split it, or raise --max-request-bytes";
      throw new TooLargeError(`etcdx: the request is larger than ${bytesMax} bytes: ${remedy}`);
    }
    if (needed > this.#kept.length) {
      const grown = Buffer.allocUnsafe(Math.max(INITIAL_BYTES, needed, 2 * this.#kept.length));
      const hasRoom = this.#limits.hold(grown.length - this.#kept.length);
      this.#kept.copy(grown, 0, 0, this.#keptBytes);
      this.#kept = grown;
      if (!hasRoom) {
        throw new TooLargeError("etcdx: requests use too much memory: try again later");
      }
    }
    bytes.copy(this.#kept, this.#keptBytes);
    this.#keptBytes = needed;
  }

  /**
   * No further value is needed. Drops the rest, since another request may follow on the connection.
   */
  close(): void {
    this.release();
    const isOver = this.#chunks.return?.() ?? Promise.resolve();
    isOver.then(
      () => this.#request.resume(),
      () => {
        // The client has disconnected.
      },
    );
  }

  /** Releases the memory of the last value. */
  release(): void {
    this.#limits.hold(-this.#kept.length);
    this.#kept = EMPTY_BUFFER;
    this.#keptBytes = 0;
  }
}

function withoutSpace(bytes: Buffer): Buffer {
  let start = 0;
  while (isSpace(bytes[start] ?? 0)) start++;
  return bytes.subarray(start);
}
