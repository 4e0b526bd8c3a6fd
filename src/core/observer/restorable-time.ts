// SPDX-License-Identifier: Apache-2.0

import { UNARCHIVED_READS_MAX } from "./limits.ts";

/** A linearizable read that began at `unixMs`: all writes that were acknowledged by then are at or below `index`. */
interface Read {
  readonly unixMs: number;
  readonly index: number;
}

/** The Raft indexes of the newest backup, and of the newest unbroken run of segments; 0 for none. */
interface Files {
  readonly backupIndex: number;
  readonly chainStart: number;
  readonly chainEnd: number;
}

/**
 * The time up to which a restore has all writes. The archive alone cannot tell: that of an observer
 * which is cut off looks like that of an idle cluster.
 */
export class RestorableTime {
  #unixMs = 0;
  readonly #unarchived: Read[] = [];

  add(read: Read): void {
    if (this.#unarchived.length === UNARCHIVED_READS_MAX) this.#unarchived.pop();
    this.#unarchived.push(read);
  }

  /** In Unix milliseconds; 0 until it is known. */
  update({ backupIndex, chainStart, chainEnd }: Files): number {
    const isContinued = backupIndex > 0 && backupIndex + 1 >= chainStart;
    const end = Math.max(backupIndex, isContinued ? chainEnd : 0);
    const count = this.#unarchived.findLastIndex(({ index }) => index <= end) + 1;
    this.#unixMs = this.#unarchived.splice(0, count).at(-1)?.unixMs ?? this.#unixMs;
    return this.#unixMs;
  }
}
