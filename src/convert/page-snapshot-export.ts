// SPDX-License-Identifier: Apache-2.0

import { asError } from "../base/error-text.ts";
import { PageSnapshot, type SharedState } from "../core/backend/index.ts";
import type { Snapshot } from "../core/raft/index.ts";
import { snapshotOf } from "./exported-snapshot.ts";
import type { TemporaryFile } from "./temporary-file.ts";

/** While the store is read, it cannot use its free pages again, and grows with each commit. */
const READING_MS_MAX = 10_000;
const PIECE_BYTES = 1 << 20;

/**
 * The page snapshot of a store, read from the store itself. If the reader is slow, the rest is copied to a
 * temporary file, in the turns of the event loop.
 */
export class PageSnapshotExport {
  readonly sizeBytes: number;
  readonly snapshot: Snapshot;
  readonly #release: () => void;
  readonly #pageSnapshot: PageSnapshot;
  readonly #copy: TemporaryFile;
  readonly #timer: NodeJS.Timeout;
  /** What was not read from the store yet. */
  #left: number;
  /** What was copied, and what was read from the copy. */
  #copiedBytes = 0;
  #readBytes = 0;
  #isCopying = false;
  #isClosed = false;
  /** Why the copy has ended early; the next `read` throws it. */
  #failure: Error | undefined;

  /** `release` is called when the store is not read any more. */
  constructor(
    store: SharedState,
    release: () => void,
    copy: TemporaryFile,
    readingMsMax = READING_MS_MAX,
  ) {
    this.#copy = copy;
    this.#release = release;
    this.#timer = setTimeout(this.#copyOn, readingMsMax);
    this.#pageSnapshot = this.#orClose(() => new PageSnapshot(store));
    this.snapshot = this.#orClose(() => snapshotOf(this.#pageSnapshot));
    this.sizeBytes = this.#pageSnapshot.sizeBytes;
    this.#left = this.sizeBytes;
  }

  read(target: Uint8Array): void {
    if (this.#failure !== undefined) throw this.#failure;
    if (!this.#isCopying) return this.#readStore(target);
    while (this.#copiedBytes - this.#readBytes < target.length) this.#copyPiece();
    this.#copy.read(target);
    this.#readBytes += target.length;
  }

  readonly #copyOn = (): void => {
    if (this.#isClosed) return;
    this.#isCopying = true;
    try {
      this.#copyPiece();
    } catch (error) {
      this.#failure = asError(error);
    }
    setImmediate(this.#copyOn);
  };

  #copyPiece(): void {
    const piece = new Uint8Array(Math.min(PIECE_BYTES, this.#left));
    this.#readStore(piece);
    this.#orClose(() => this.#copy.write(piece, this.#copiedBytes));
    this.#copiedBytes += piece.length;
  }

  #readStore(target: Uint8Array): void {
    this.#orClose(() => this.#pageSnapshot.read(target));
    this.#left -= target.length;
    if (this.#left === 0) this.close();
  }

  #orClose<T>(action: () => T): T {
    try {
      return action();
    } catch (error) {
      this.close();
      throw error;
    }
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#release();
  }
}
