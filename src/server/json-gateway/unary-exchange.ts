// SPDX-License-Identifier: Apache-2.0

import { bytesIn } from "../../base/bytes.ts";
import { freeBytes, newBytes } from "../../base/free-bytes.ts";
import { GrpcCode } from "../../base/grpc-code.ts";
import { type AnswerListener, heldTooMuch, type LocalCalls } from "../h2/index.ts";
import type { HttpResponse } from "../net/index.ts";
import { JSON_TYPE, respondFailure, respondJson } from "./answers.ts";
import { JsonWriter } from "./json-writer.ts";

/** Answers up to this length are written at once; longer ones in pieces. */
const PIECE_CHARACTERS = 256 * 1024;

/** Answers a request with the single message of a call. */
export class UnaryExchange implements AnswerListener {
  readonly bufferedBytes = 0;
  /** Resolves when all work for the request has ended. */
  readonly over: Promise<void>;
  readonly #typeName: string;
  readonly #response: HttpResponse;
  readonly #calls: LocalCalls;
  readonly #isReleased: PromiseWithResolvers<void> = Promise.withResolvers();
  #sending: Promise<void> | undefined;

  constructor(typeName: string, response: HttpResponse, calls: LocalCalls) {
    this.#typeName = typeName;
    this.#response = response;
    this.#calls = calls;
    this.over = this.#isReleased.promise.then(() => this.#sending);
  }

  onMessage(message: Uint8Array): boolean {
    if (message.length > PIECE_CHARACTERS / 2) this.onPages([Buffer.from(message)]);
    else {
      this.#response.setHeader("Grpc-Metadata-Content-Type", "application/grpc");
      const text = new JsonWriter(this.#typeName, message).next(Number.POSITIVE_INFINITY);
      respondJson(this.#response, 200, text);
    }
    return true;
  }

  onPages(pages: readonly Uint8Array[]): void {
    this.#sending = this.#sendLong(pages);
  }

  async #sendLong(pages: readonly Uint8Array[]): Promise<void> {
    const response = this.#response;
    response.setHeader("Grpc-Metadata-Content-Type", "application/grpc");
    const bytes = bytesIn(pages);
    if (!this.#calls.reserve(bytes)) {
      const text = heldTooMuch(this.#calls.limits);
      return respondFailure(response, GrpcCode.resourceExhausted, text);
    }
    response.setHeader("Content-Type", JSON_TYPE);
    try {
      const message = await joined(pages, bytes);
      const writer = new JsonWriter(this.#typeName, message);
      for (;;) {
        const text = writer.next(PIECE_CHARACTERS);
        if (text === "" || response.destroyed) break;
        if (response.write(text)) await new Promise(setImmediate);
        else await hasRoom(response);
      }
      response.end();
      freeBytes(message);
    } finally {
      this.#calls.held.add(-bytes);
    }
  }

  onEnd(code: number, message: string): void {
    if (code !== GrpcCode.ok) respondFailure(this.#response, code, message);
  }

  onReleased(): void {
    this.#isReleased.resolve();
  }
}

/**
 * One buffer, filled one page per turn: copying a hundred megabytes at once would block all others.
 */
async function joined(pages: readonly Uint8Array[], bytes: number): Promise<Uint8Array> {
  const [only] = pages;
  if (only !== undefined && pages.length === 1) return only;
  const message = newBytes(bytes);
  let at = 0;
  for (const page of pages) {
    message.set(page, at);
    at += page.length;
    freeBytes(page);
    await new Promise(setImmediate);
  }
  return message;
}

/** Resolves when the client has taken the data, or has disconnected. */
function hasRoom(response: HttpResponse): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      response.off("drain", done).off("close", done);
      resolve();
    };
    response.on("drain", done).on("close", done);
  });
}
