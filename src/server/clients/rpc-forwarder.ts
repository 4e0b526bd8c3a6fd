// SPDX-License-Identifier: Apache-2.0

import { bytesIn, EMPTY_BYTES } from "../../base/bytes.ts";
import { freeBytes, takeJoined } from "../../base/free-bytes.ts";
import type {
  CallInfo,
  HeldBytes,
  Metadata,
  Method,
  StreamCall,
  StreamListener,
  UnaryCall,
} from "../h2/index.ts";
import {
  AHEAD_BYTES,
  CALLERS_MAX,
  type CallerText,
  methodAndCaller,
  NO_TIMEOUT,
  ToClient,
  ToMember,
} from "./records.ts";
import type { RingWriter, TakeRecord } from "./ring.ts";
import type { UnsentBytes } from "./unsent-bytes.ts";

/** A method of the member's, as its thread describes it. */
export interface MethodText {
  readonly path: string;
  readonly kind: Method["kind"];
}

/** Requests of a stream that may be in flight to its handler, each counted with an overhead. */
const WINDOW_BYTES = 256 * 1024;
const MESSAGE_OVERHEAD_BYTES = 1024;

/** The client thread's end: methods that pass each call on to the main thread. */
export class RpcForwarder {
  readonly methods: ReadonlyMap<string, Method>;
  readonly #requests: RingWriter;
  readonly #nowMs: () => number;
  readonly #receivePages: () => readonly Uint8Array[];
  readonly #unsent: UnsentBytes;
  readonly #held: HeldBytes;
  /** Calls by their number, and the numbers that are free. */
  readonly #open: (PassedUnary | PassedStream | undefined)[] = [];
  readonly #free: number[] = [];
  /** Bytes that several messages have in common, by number. */
  readonly #shared: Buffer[] = [];
  /** Whose headers the main thread knows, by number. */
  readonly #callers = new Array<Metadata | undefined>(CALLERS_MAX).fill(undefined);
  readonly #numbers = new WeakMap<Metadata, number>();
  #nextCaller = 0;

  /** @param receivePages see `PageChannel.receive` */
  constructor(
    methods: readonly MethodText[],
    requests: RingWriter,
    nowMs: () => number,
    receivePages: () => readonly Uint8Array[],
    unsent: UnsentBytes,
    held: HeldBytes,
  ) {
    this.#unsent = unsent;
    this.#held = held;
    this.#receivePages = receivePages;
    this.#requests = requests;
    this.#nowMs = nowMs;
    this.methods = new Map(
      methods.map(({ path, kind }, index): [string, Method] => [
        path,
        kind === "unary"
          ? { kind, handler: (call, message) => this.#unary(index, call, message) }
          : { kind, handler: (call) => this.#stream(index, call) },
      ]),
    );
  }

  /** Handles the main thread's responses. */
  readonly take: TakeRecord = (kind, id, first, _second, payload) => {
    if (kind === ToClient.shared) {
      if (first === 0) this.#shared.length = 0;
      this.#shared[first] = Buffer.from(payload);
      return;
    }
    const hasPages = kind === ToClient.answerPages || kind === ToClient.messagePages;
    const pages = hasPages ? this.#receivePages() : undefined;
    const call = this.#open[id];
    if (kind === ToClient.parts) {
      const message = this.#joined(first, payload);
      call?.take(ToClient.message, 0, message);
      this.#held.add(-message.length);
      return;
    }
    if (call === undefined) return;
    const isAnswer = kind === ToClient.answer || kind === ToClient.answerPages;
    if (isAnswer || kind === ToClient.end || kind === ToClient.released) {
      this.#open[id] = undefined;
      this.#free.push(id);
    }
    if (pages !== undefined) call.takePages(pages);
    else call.take(kind, first, payload);
  };

  #joined(headBytes: number, payload: Buffer): Buffer {
    const parts = [payload.subarray(0, headBytes)];
    for (let at = headBytes; at < payload.length; at += 4) {
      const part = this.#shared[payload.readUInt32LE(at)];
      if (part !== undefined) parts.push(part);
    }
    return Buffer.concat(parts);
  }

  #unary(method: number, call: UnaryCall, message: Uint8Array): void {
    const id = this.#begin(ToMember.unary, method, call, message);
    this.#open[id] = new PassedUnary(id, call, this.#requests);
  }

  #stream(method: number, call: StreamCall): StreamListener {
    const id = this.#begin(ToMember.stream, method, call, EMPTY_BYTES);
    const passed = new PassedStream(id, call, this.#requests, this.#unsent);
    this.#open[id] = passed;
    return passed;
  }

  #begin(kind: number, method: number, call: CallInfo, request: Uint8Array): number {
    const id = this.#free.pop() ?? this.#open.length;
    if (kind === ToMember.stream) this.#unsent.open(id);
    const { deadlineMs } = call;
    const leftMs =
      deadlineMs === undefined
        ? NO_TIMEOUT
        : Math.min(Math.max(Math.ceil(deadlineMs - this.#nowMs()), 0), NO_TIMEOUT);
    const both = methodAndCaller(method, this.#callerOf(call));
    this.#requests.write(kind, id, both, leftMs, request);
    return id;
  }

  /** The number of a call's headers: equal ones of a connection are one object. */
  #callerOf(call: CallInfo): number {
    const { metadata } = call;
    const known = this.#numbers.get(metadata);
    if (known !== undefined && this.#callers[known] === metadata) return known;
    const number = this.#nextCaller;
    this.#nextCaller = (number + 1) % CALLERS_MAX;
    this.#callers[number] = metadata;
    this.#numbers.set(metadata, number);
    const { peerAddress, localAddress, disablesPush, certificateName } = call;
    const fields = [...metadata.all()];
    const text: CallerText = { peerAddress, localAddress, disablesPush, certificateName, fields };
    this.#requests.write(ToMember.caller, 0, number, 0, Buffer.from(JSON.stringify(text)));
    return number;
  }
}

class PassedUnary {
  readonly #call: UnaryCall;

  constructor(id: number, call: UnaryCall, requests: RingWriter) {
    this.#call = call;
    call.onCancel(() => requests.write(ToMember.cancel, id, 0, 0, EMPTY_BYTES));
  }

  takePages(pages: readonly Uint8Array[]): void {
    this.#call.respondPages(pages);
  }

  take(kind: number, code: number, payload: Buffer): void {
    if (kind === ToClient.answer) this.#call.respond(payload);
    else if (kind === ToClient.end) this.#call.fail(code, payload.toString());
    else this.#call.release();
  }
}

class PassedStream implements StreamListener {
  readonly #id: number;
  readonly #call: StreamCall;
  readonly #requests: RingWriter;
  readonly #unsent: UnsentBytes;
  /** The part of the unsent bytes that waits in this thread. */
  #bufferedBytes = 0;
  #sent = 0;

  constructor(id: number, call: StreamCall, requests: RingWriter, unsent: UnsentBytes) {
    this.#unsent = unsent;
    this.#id = id;
    this.#call = call;
    this.#requests = requests;
  }

  #tell(kind: number, first = 0, payload: Uint8Array = EMPTY_BYTES): void {
    this.#requests.write(kind, this.#id, first, 0, payload);
  }

  onMessage(message: Uint8Array): void {
    this.#tell(ToMember.message, 0, message);
    this.#sent += message.length + MESSAGE_OVERHEAD_BYTES;
    if (this.#sent < WINDOW_BYTES) return;
    this.#sent = 0;
    this.#call.pause();
    this.#tell(ToMember.windowFull);
  }

  onHalfClose(): void {
    this.#tell(ToMember.halfClose);
  }

  onUnreadable(code: number, message: string): void {
    this.#tell(ToMember.unreadable, code, Buffer.from(message));
  }

  onCancel(): void {
    this.#tell(ToMember.cancel);
  }

  onDrain(): void {
    this.onSent();
  }

  onSent(): void {
    // The number of a call that has ended may belong to another one.
    if (this.#call.ended) return;
    const sent = this.#bufferedBytes - this.#call.bufferedBytes;
    if (sent === 0) return;
    this.#bufferedBytes -= sent;
    const left = this.#unsent.add(this.#id, -sent);
    if (left <= AHEAD_BYTES / 2 && left + sent > AHEAD_BYTES / 2) this.#tell(ToMember.drained);
  }

  takePages(pages: readonly Uint8Array[]): void {
    const call = this.#call;
    this.#bufferedBytes += bytesIn(pages);
    if (call.writePages !== undefined && !call.ended) call.writePages(pages);
    else {
      const message = takeJoined(pages);
      call.write(message);
      freeBytes(message);
    }
    this.onSent();
  }

  take(kind: number, code: number, payload: Buffer): void {
    switch (kind) {
      case ToClient.message:
        this.#bufferedBytes += payload.length;
        this.#call.write(payload);
        this.onSent();
        break;
      case ToClient.end:
        if (code === 0) this.#call.end();
        else this.#call.fail(code, payload.toString());
        break;
      case ToClient.resume:
        this.#call.resume();
    }
  }
}
