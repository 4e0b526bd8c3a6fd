// SPDX-License-Identifier: Apache-2.0

import { reclaim } from "../../base/borrowed-bytes.ts";
import { failpoint } from "../../base/failpoint.ts";

/** Words of 32 bits for the state that both ends share. */
const CONTROL_WORDS = 16;
/** Where the reader and the writer are, in words since the beginning. */
const READ_AT = 0;
const WRITTEN_TO = 1;
/** The reader has to be woken for the next record. */
const IS_ASLEEP = 2;
/** The writer waits for space. */
const IS_FULL = 3;

/** Of a record: its length, kind and call, and two arguments. */
const HEAD_WORDS = 5;
/** The rest of the ring is not used: the next record is at its beginning. */
const SKIP = 0xffff_ffff;
/** More of the same record follows. */
const MORE = 0x100;
/** A longer payload goes in parts. */
const PART_BYTES = 128 * 1024;

/** Records between two looks at the clock. */
const RECORDS_PER_LOOK = 16;

export const RING_BYTES: number = 4 * 1024 * 1024;

/** Receives records in order; the payload is valid only during the call. */
export type TakeRecord = (
  kind: number,
  call: number,
  first: number,
  second: number,
  payload: Buffer,
) => void;

interface Waiting {
  readonly kind: number;
  readonly call: number;
  readonly first: number;
  readonly second: number;
  readonly payload: Uint8Array;
}

export function newRing(): SharedArrayBuffer {
  const ring = new SharedArrayBuffer(CONTROL_WORDS * 4 + RING_BYTES);
  new Int32Array(ring)[IS_ASLEEP] = 1;
  return ring;
}

/** Memory in which one thread writes records and another one reads them, each in its own pace. */
class Ring {
  protected readonly control: Int32Array;
  protected readonly words: Uint32Array;
  protected readonly bytes: Buffer;

  constructor(shared: SharedArrayBuffer) {
    const start = CONTROL_WORDS * 4;
    this.control = new Int32Array(shared, 0, CONTROL_WORDS);
    this.words = new Uint32Array(shared, start);
    this.bytes = Buffer.from(shared, start);
  }
}

/** The end that writes. What finds no space waits in memory of the writer's own. */
export class RingWriter extends Ring {
  readonly #wake: () => void;
  readonly #waiting: Waiting[] = [];
  #position = Atomics.load(this.control, WRITTEN_TO) >>> 0;
  #isDue = false;
  /** Bytes that wait for space. */
  waitingBytes = 0;
  /** Called with each change of `waitingBytes`. */
  onWaiting: (bytes: number) => void = () => {};

  /** @param wake makes the other thread read */
  constructor(shared: SharedArrayBuffer, wake: () => void) {
    super(shared);
    this.#wake = wake;
  }

  /** Bytes that were written and that the reader has not released yet. */
  get unreadBytes(): number {
    return 4 * ((this.#position - Atomics.load(this.control, READ_AT)) >>> 0) + this.waitingBytes;
  }

  /** The payload may be reused when this returns. */
  write(kind: number, call: number, first: number, second: number, payload: Uint8Array): void {
    let start = 0;
    while (payload.length - start > PART_BYTES) {
      const part = payload.subarray(start, start + PART_BYTES);
      this.#writePart(kind | MORE, call, first, second, part);
      start += PART_BYTES;
    }
    this.#writePart(kind, call, first, second, start === 0 ? payload : payload.subarray(start));
    if (this.#isDue) return;
    // All records of this iteration wake the reader once.
    this.#isDue = true;
    queueMicrotask(this.#publish);
  }

  #writePart(kind: number, call: number, first: number, second: number, payload: Uint8Array): void {
    if (this.#waiting.length === 0 && this.#put(kind, call, first, second, payload)) return;
    this.#waiting.push({ kind, call, first, second, payload: Buffer.from(payload) });
    this.waitingBytes += payload.length;
    this.onWaiting(payload.length);
  }

  /** False without space. */
  #put(kind: number, call: number, first: number, second: number, payload: Uint8Array): boolean {
    const { words } = this;
    const size = words.length;
    const needed = HEAD_WORDS + ((payload.length + 3) >>> 2);
    const at = this.#position % size;
    const skipped = at + needed > size ? size - at : 0;
    const used = (this.#position - Atomics.load(this.control, READ_AT)) >>> 0;
    if (used + skipped + needed > size) return false;
    if (skipped > 0) words[at] = SKIP;
    const start = skipped > 0 ? 0 : at;
    words[start] = payload.length;
    words[start + 1] = kind;
    words[start + 2] = call;
    words[start + 3] = first;
    words[start + 4] = second;
    this.bytes.set(payload, (start + HEAD_WORDS) * 4);
    this.#position = (this.#position + skipped + needed) >>> 0;
    return true;
  }

  readonly #publish = (): void => {
    this.#isDue = false;
    failpoint("xRingBeforePublish");
    Atomics.store(this.control, WRITTEN_TO, this.#position | 0);
    if (this.#waiting.length > 0) Atomics.store(this.control, IS_FULL, 1);
    if (Atomics.exchange(this.control, IS_ASLEEP, 0) === 1) this.#wake();
  };

  /** To be called whenever the other thread has woken this one: it may have made space. */
  retry(): void {
    if (this.#waiting.length === 0) return;
    let done = 0;
    for (const { kind, call, first, second, payload } of this.#waiting) {
      if (!this.#put(kind, call, first, second, payload)) break;
      this.waitingBytes -= payload.length;
      this.onWaiting(-payload.length);
      done++;
    }
    this.#waiting.splice(0, done);
    this.#publish();
  }
}

/** For a reader whose thread has other work. */
export interface ReadPace {
  /** Time for reading in one event-loop iteration. */
  readonly readMs: number;
  /** Called before the writer learns that records were taken. */
  afterRead(): void;
}

/** The end that reads. */
export class RingReader extends Ring {
  readonly #take: TakeRecord;
  readonly #wake: () => void;
  readonly #pace: ReadPace | undefined;
  readonly #parts: Buffer[] = [];
  /** The end of this iteration's time; undefined before its first read. */
  #untilMs: number | undefined;
  /** Records are left for the next iteration, and the writer will not send a wake-up for them. */
  #isInterrupted = false;
  #records = 0;
  #position = Atomics.load(this.control, READ_AT) >>> 0;

  /** @param wake makes the other thread try again what found no space */
  constructor(shared: SharedArrayBuffer, take: TakeRecord, wake: () => void, pace?: ReadPace) {
    super(shared);
    this.#pace = pace;
    this.#take = take;
    this.#wake = wake;
  }

  /** Takes the records that are there, in later iterations of the event loop if they are many. */
  read(): void {
    if (this.#isInterrupted) return;
    if (this.#untilMs === undefined && this.#pace !== undefined) {
      // Node delivers many messages of a port before it returns to the loop: they share this time.
      this.#untilMs = performance.now() + this.#pace.readMs;
      setImmediate(this.#nextIteration);
    }
    const { control } = this;
    do {
      this.#readTo(
        Atomics.load(control, WRITTEN_TO) >>> 0,
        this.#untilMs ?? Number.POSITIVE_INFINITY,
      );
      this.#pace?.afterRead();
      failpoint("xRingBeforeRelease");
      Atomics.store(control, READ_AT, this.#position | 0);
      if (Atomics.exchange(control, IS_FULL, 0) === 1) this.#wake();
      if (this.#isInterrupted) return;
      Atomics.store(control, IS_ASLEEP, 1);
      // What came before the reader slept has triggered no wake-up.
    } while (this.#isNeeded && Atomics.exchange(control, IS_ASLEEP, 0) === 1);
  }

  readonly #nextIteration = (): void => {
    this.#untilMs = undefined;
    if (!this.#isInterrupted) return;
    this.#isInterrupted = false;
    this.read();
  };

  get #isNeeded(): boolean {
    const { control } = this;
    const isRead = Atomics.load(control, WRITTEN_TO) >>> 0 === this.#position;
    return !isRead || Atomics.load(control, IS_FULL) === 1;
  }

  #readTo(end: number, untilMs: number): void {
    const { words } = this;
    const size = words.length;
    while (this.#position !== end) {
      if (++this.#records % RECORDS_PER_LOOK === 0 && performance.now() > untilMs) {
        this.#isInterrupted = true;
        return;
      }
      const at = this.#position % size;
      const length = words[at] ?? 0;
      if (length === SKIP) {
        this.#position = (this.#position + size - at) >>> 0;
        continue;
      }
      const from = (at + HEAD_WORDS) * 4;
      const payload = this.bytes.subarray(from, from + length);
      this.#record(at, payload);
      reclaim(payload);
      this.#position = (this.#position + HEAD_WORDS + ((length + 3) >>> 2)) >>> 0;
    }
  }

  #record(at: number, payload: Buffer): void {
    const { words } = this;
    const kind = words[at + 1] ?? 0;
    if ((kind & MORE) !== 0) {
      this.#parts.push(Buffer.from(payload));
      return;
    }
    const whole = this.#parts.length === 0 ? payload : Buffer.concat([...this.#parts, payload]);
    this.#parts.length = 0;
    this.#take(kind, words[at + 2] ?? 0, words[at + 3] ?? 0, words[at + 4] ?? 0, whole);
  }
}
