// SPDX-License-Identifier: Apache-2.0

import { FREED_BYTES_MIN, freeBytes } from "../../base/free-bytes.ts";
import { GrpcCode } from "../../base/grpc-code.ts";
import type { AnswerListener, LocalCall, LocalCalls } from "../h2/index.ts";
import type { HttpResponse } from "../net/index.ts";
import { errorJson, httpStatusOf, JSON_TYPE } from "./answers.ts";
import { JsonWriter } from "./json-writer.ts";

/** Answers a request with one line per message of a stream, sent at once. */
export class StreamExchange implements AnswerListener {
  /** Resolves when all work for the request has ended. */
  readonly over: Promise<void>;
  readonly #typeName: string;
  readonly #response: HttpResponse;
  readonly #calls: LocalCalls;
  readonly #isReleased: PromiseWithResolvers<void> = Promise.withResolvers();
  #ready: PromiseWithResolvers<void> | undefined;
  #isOver = false;
  /** What this stream has added to the bytes that are held for all clients. */
  #heldBytes = 0;

  constructor(typeName: string, response: HttpResponse, calls: LocalCalls) {
    this.#typeName = typeName;
    this.#response = response;
    this.#calls = calls;
    this.over = this.#isReleased.promise;
    const release = (): void => this.#hold(0);
    response.on("drain", release).on("close", release);
  }

  #hold(bytes: number): void {
    this.#calls.makingGrew(bytes - this.#heldBytes);
    this.#heldBytes = bytes;
  }

  get bufferedBytes(): number {
    return this.#response.writableLength;
  }

  /** Sends a request, and resolves when the next one may follow. */
  async send(call: LocalCall, message: Uint8Array): Promise<void> {
    if (this.#isOver) return;
    this.#ready = Promise.withResolvers();
    if (!call.send(message) && !this.#isOver) await this.#ready.promise;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  onReady(): void {
    this.#ready?.resolve();
  }

  onMessage(message: Uint8Array): boolean {
    const response = this.#response;
    if (!response.headersSent) {
      response.setHeader("Grpc-Metadata-Content-Type", "application/grpc");
      response.setHeader("Content-Type", JSON_TYPE);
    }
    // Other threads must not take the memory for free while a long message is converted.
    this.#hold(this.#heldBytes + message.length);
    const hasRoom = response.write(lineOf(this.#typeName, message));
    // Node would join the writes of one tick into one chunk. Some clients parse chunk by chunk.
    if (response.writableCorked > 0) response.uncork();
    this.#hold(hasRoom || response.destroyed ? 0 : response.writableLength);
    return hasRoom;
  }

  onEnd(code: number, message: string): void {
    const response = this.#response;
    // The call may have ended while its request was still being read.
    if (response.writableEnded) return;
    if (code === GrpcCode.ok) {
      response.end();
      return;
    }
    if (!response.headersSent) {
      response.statusCode = httpStatusOf(code);
      response.setHeader("Content-Type", JSON_TYPE);
    }
    response.end(`{"error":${errorJson(code, message)}}\n`);
  }

  onReleased(): void {
    this.#isOver = true;
    this.#ready?.resolve();
    this.#isReleased.resolve();
  }
}

/** A long line is built in pieces: as one string it would take three times its length until sent. */
function lineOf(typeName: string, message: Uint8Array): string | Buffer {
  const writer = new JsonWriter(typeName, message);
  if (message.length < FREED_BYTES_MIN) {
    return `{"result":${writer.next(Number.POSITIVE_INFINITY)}}\n`;
  }
  const pieces = [Buffer.from('{"result":')];
  for (let text = writer.next(FREED_BYTES_MIN); text !== ""; text = writer.next(FREED_BYTES_MIN)) {
    pieces.push(Buffer.from(text));
  }
  const line = Buffer.concat([...pieces, Buffer.from("}\n")]);
  for (const piece of pieces) freeBytes(piece);
  return line;
}
