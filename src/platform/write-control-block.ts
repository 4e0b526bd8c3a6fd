// SPDX-License-Identifier: Apache-2.0

/** Indexes of the shared words through which `WriteThread` and its worker communicate. */
export const Word = {
  /** The number of the last job. */
  asked: 0,
  /** The number of the last one that is done. */
  done: 1,
  /** The number of the job whose caller has stopped blocking and needs a message. */
  awaited: 2,
  /** A new area has been posted to the worker. */
  hasNewArea: 3,
  descriptor: 4,
  /** Bytes in the area. */
  length: 5,
  /** Zeros to write after them. */
  zeros: 6,
  isDurable: 7,
  /** The length of the error in the area; 0 after a success. */
  errorBytes: 8,
  receiptDescriptor: 9,
  /** Bytes of the receipt, which follows the others in the area; 0 without one. */
  receiptLength: 10,
} as const;

/** The number of the next job: never 0, and never beyond 32 bits. */
export function after(job: number): number {
  return (job % 0x3fff_ffff) + 1;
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
