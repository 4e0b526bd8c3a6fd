// SPDX-License-Identifier: Apache-2.0

/** The words through which `WriteThread` and its thread talk. */
export const Word = {
  /** The number of the last order. */
  asked: 0,
  /** The number of the last one that is done. */
  done: 1,
  /** The number of the order whose caller no longer waits on the spot and wants a message. */
  awaited: 2,
  /** A larger area lies among the messages. */
  hasNewArea: 3,
  descriptor: 4,
  /** Bytes in the area. */
  length: 5,
  /** Zeros to write behind them. */
  zeros: 6,
  isDurable: 7,
  /** The length of the error in the area; 0 after a success. */
  errorBytes: 8,
} as const;

/** The number of the next order: never 0, and never beyond 32 bits. */
export function after(order: number): number {
  return (order % 0x3fff_ffff) + 1;
}

export type Area = Uint8Array<SharedArrayBuffer>;

export interface WriteControlBlock {
  readonly words: Int32Array<SharedArrayBuffer>;
  /** The position to write at; how long the write and the sync took, in milliseconds. */
  readonly numbers: Float64Array<SharedArrayBuffer>;
}

export function newControlBlock(): WriteControlBlock {
  return {
    words: new Int32Array(new SharedArrayBuffer(64)),
    numbers: new Float64Array(new SharedArrayBuffer(24)),
  };
}

export function newArea(bytes: number): Area {
  return new Uint8Array(new SharedArrayBuffer(bytes));
}
