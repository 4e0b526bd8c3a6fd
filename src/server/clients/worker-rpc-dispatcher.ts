// SPDX-License-Identifier: Apache-2.0

import { bytesIn, EMPTY_BYTES } from "../../base/bytes.ts";
import { FREED_BYTES_MIN, joinBytes } from "../../base/free-bytes.ts";
import {
  type AnswerListener,
  type CallerInfo,
  type HeldBytes,
  type LocalCall,
  type LocalCalls,
  Metadata,
} from "../h2/index.ts";
import {
  AHEAD_BYTES,
  CALLERS_MAX,
  type CallerText,
  callerOf,
  methodOf,
  NO_TIMEOUT,
  SHARED_MAX,
  ToClient,
  ToMember,
} from "./records.ts";
import type { RingWriter, TakeRecord } from "./ring.ts";
import type { UnsentBytes } from "./unsent-bytes.ts";

/** See `PageChannel.send`. */
export type SendPages = (pages: readonly Uint8Array[]) => void;

/** Bytes that several clients of a thread get in one iteration, such as an event: they cross over once. */
class SharedBytes {
  readonly #answers: RingWriter;
  readonly #numbers = new Map<Uint8Array, number>();

  constructor(answers: RingWriter) {
    this.#answers = answers;
  }

  /** The numbers by which the thread knows these parts of one message. */
  numbersOf(parts: readonly Uint8Array[]): number[] {
    if (this.#numbers.size + parts.length > SHARED_MAX) this.#numbers.clear();
    return parts.map((part) => this.#numbers.get(part) ?? this.#tell(part));
  }

  #tell(bytes: Uint8Array): number {
    const number = this.#numbers.size;
    // Later in the process the same memory may hold something else.
    if (number === 0) setImmediate(() => this.#numbers.clear());
    this.#numbers.set(bytes, number);
    this.#answers.write(ToClient.shared, 0, number, 0, bytes);
    return number;
  }
}

/** The way back to a thread, and its calls by their number. */
interface Thread {
  readonly answers: RingWriter;
  readonly shared: SharedBytes;
  readonly sendPages: SendPages;
  readonly unsent: UnsentBytes;
  readonly held: HeldBytes;
  readonly open: (RemoteClient | undefined)[];
}

/** The member's end of the calls that one client thread passes on. */
export class WorkerRpcDispatcher {
  readonly #calls: LocalCalls;
  readonly #paths: readonly string[];
  readonly #thread: Thread;
  readonly #callers = new Array<CallerInfo | undefined>(CALLERS_MAX).fill(undefined);

  constructor(
    calls: LocalCalls,
    paths: readonly string[],
    answers: RingWriter,
    sendPages: SendPages,
    unsent: UnsentBytes,
  ) {
    this.#calls = calls;
    this.#paths = paths;
    this.#thread = {
      answers,
      shared: new SharedBytes(answers),
      sendPages,
      unsent,
      held: calls.held,
      open: [],
    };
  }

  readonly take: TakeRecord = (kind, id, first, second, payload) => {
    const { open } = this.#thread;
    switch (kind) {
      case ToMember.caller:
        this.#callers[first] = callerFrom(payload);
        break;
      case ToMember.unary:
      case ToMember.stream:
        this.#begin(kind === ToMember.unary, id, first, second, payload);
        break;
      case ToMember.message:
        open[id]?.send(Buffer.from(payload));
        break;
      case ToMember.halfClose:
        open[id]?.call?.halfClose();
        break;
      case ToMember.unreadable:
        open[id]?.call?.unreadable(first, payload.toString());
        break;
      case ToMember.cancel:
        open[id]?.call?.cancel();
        break;
      case ToMember.windowFull:
        open[id]?.windowFull();
        break;
      case ToMember.drained:
        open[id]?.call?.drained();
    }
  };

  #begin(isUnary: boolean, id: number, both: number, timeoutMs: number, request: Buffer): void {
    const caller = this.#callers[callerOf(both)];
    const path = this.#paths[methodOf(both)];
    if (caller === undefined || path === undefined) return;
    const client = new (isUnary ? UnaryClient : StreamClient)(id, this.#thread);
    this.#thread.open[id] = client;
    const callerInfo =
      timeoutMs === NO_TIMEOUT
        ? caller
        : { ...caller, deadlineMs: this.#calls.nowMs() + timeoutMs };
    const call = this.#calls.begin(path, callerInfo, client);
    client.call = call;
    if (!isUnary) return;
    call.send(request);
    call.halfClose();
  }

  /** The thread has exited, which disconnects all of its clients. */
  cancelAll(): void {
    for (const client of this.#thread.open) client?.call?.cancel();
  }
}

function callerFrom(payload: Buffer): CallerInfo {
  const { fields, ...connection }: CallerText = JSON.parse(payload.toString());
  const metadata = Metadata.of(fields);
  return { metadata, certificateName: undefined, ...connection, deadlineMs: undefined };
}

/** The client of a call, as far as the main thread sees it. */
class RemoteClient implements AnswerListener {
  call: LocalCall | undefined;
  protected readonly id: number;
  protected readonly thread: Thread;
  #isOver = false;
  #isPaused = false;
  #owesResume = false;

  constructor(id: number, thread: Thread) {
    this.id = id;
    this.thread = thread;
  }

  get bufferedBytes(): number {
    return this.#isOver ? 0 : this.thread.unsent.of(this.id);
  }

  send(message: Uint8Array): void {
    this.#isPaused = this.call?.send(message) === false;
  }

  windowFull(): void {
    this.#owesResume = true;
    if (!this.#isPaused) this.onReady();
  }

  onReady(): void {
    this.#isPaused = false;
    if (this.#owesResume) this.#write(ToClient.resume);
    this.#owesResume = false;
  }

  onMessage(message: Uint8Array): boolean {
    const { length } = message;
    if (length < FREED_BYTES_MIN) return this.sendMessage(ToClient.message, 0, message, length);
    this.thread.sendPages([joinBytes([message])]);
    return this.sendMessage(ToClient.messagePages, 0, EMPTY_BYTES, length);
  }

  protected sendMessage(kind: number, first: number, payload: Uint8Array, bytes: number): boolean {
    const unsent = this.thread.unsent.add(this.id, bytes);
    this.#write(kind, first, payload);
    return unsent <= AHEAD_BYTES;
  }

  onEnd(code: number, message: string): void {
    this.endWith(ToClient.end, code, message === "" ? EMPTY_BYTES : Buffer.from(message));
  }

  onReleased(): void {
    this.endWith(ToClient.released, 0, EMPTY_BYTES);
  }

  protected endWith(kind: number, code: number, payload: Uint8Array): void {
    if (this.leave()) this.#write(kind, code, payload);
  }

  /** Frees the call's number; false if it is free already. */
  protected leave(): boolean {
    if (this.#isOver) return false;
    this.#isOver = true;
    this.thread.open[this.id] = undefined;
    return true;
  }

  #write(kind: number, first = 0, payload: Uint8Array = EMPTY_BYTES): void {
    this.thread.answers.write(kind, this.id, first, 0, payload);
  }
}

/** The client of a call with a stream of responses. */
class StreamClient extends RemoteClient {
  onShared(head: Uint8Array, shared: readonly Uint8Array[]): boolean {
    const message = Buffer.allocUnsafe(head.length + 4 * shared.length);
    message.set(head);
    for (const [index, number] of this.thread.shared.numbersOf(shared).entries()) {
      message.writeUInt32LE(number, head.length + 4 * index);
    }
    const bytes = head.length + bytesIn(shared);
    // The thread makes a copy for each stream, which the next reservation has to see.
    this.thread.held.add(bytes);
    return this.sendMessage(ToClient.parts, head.length, message, bytes);
  }
}

/** The client of a call with one request and one response. */
class UnaryClient extends RemoteClient {
  override onMessage(message: Uint8Array): boolean {
    if (message.length < FREED_BYTES_MIN) this.endWith(ToClient.answer, 0, message);
    else this.onPages([joinBytes([message])]);
    return true;
  }

  onPages(pages: readonly Uint8Array[]): void {
    if (!this.leave()) return;
    this.thread.sendPages(pages);
    this.thread.answers.write(ToClient.answerPages, this.id, 0, 0, EMPTY_BYTES);
  }
}
