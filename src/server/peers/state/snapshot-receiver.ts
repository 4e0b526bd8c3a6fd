// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../../base/contracts/disk.ts";
import type { Logger } from "../../../base/contracts/logger.ts";
import { durationText } from "../../../base/duration-text.ts";
import { errorText } from "../../../base/error-text.ts";
import { invariant } from "../../../base/invariant.ts";
import { siBytes } from "../../../base/si-bytes.ts";
import { errorCode } from "../../../base/system-error.ts";
import type { Message, Snapshot } from "../../../core/raft/index.ts";
import type { DataPaths } from "../../bootstrap/index.ts";
import { type ArrivingState, receiveStore } from "../../bootstrap/index.ts";
import { hexId } from "../headers.ts";
import type { SnapshotObserver } from "../peer-metrics.ts";

const CALLER = "peers/state/snapshot-receiver.ts";
const NO_SPACE: ReadonlySet<string | undefined> = new Set(["ENOSPC", "EDQUOT"]);

export interface SnapshotReceiverOptions {
  readonly disk: Disk;
  readonly paths: DataPaths;
  readonly logger: Logger;
  readonly observer: SnapshotObserver;
  readonly appliedIndex: () => number;
}

/** Builds a store from the state of a leader, next to the live one; one at a time. */
export class SnapshotReceiver {
  readonly #options: SnapshotReceiverOptions;
  #isReceiving = false;

  constructor(options: SnapshotReceiverOptions) {
    this.#options = options;
  }

  get isReceiving(): boolean {
    return this.#isReceiving;
  }

  /** Resolves to the snapshot for Raft when the state is durable; rejects if it is not. */
  async receive({ from, to, term, snapshot }: Message, state: ArrivingState): Promise<Snapshot> {
    invariant(snapshot !== undefined, "a state without its position in the log");
    if (this.#isReceiving) throw new Error("another snapshot is being received");
    this.#isReceiving = true;
    const { disk, paths, logger, observer, appliedIndex } = this.#options;
    const ended = observer.began(from);
    let isDone = false;
    const beganMs = performance.now();
    const fields = {
      "local-member-id": hexId(to),
      "remote-snapshot-sender-id": hexId(from),
      "incoming-snapshot-index": snapshot.metadata.index,
    };
    logger.log("info", CALLER, "receiving database snapshot", fields);
    try {
      const saved = await receiveStore(disk, paths, { snapshot, term }, state, appliedIndex());
      logger.log("info", CALLER, "received and saved database snapshot", {
        ...fields,
        "incoming-snapshot-size-bytes": saved.bytes,
        "incoming-snapshot-size": siBytes(saved.bytes),
        "download-took": durationText(performance.now() - beganMs),
      });
      isDone = true;
      return saved.snapshot;
    } catch (cause) {
      // The sender gets this error as its response, and logs it too.
      const error = NO_SPACE.has(errorCode(cause))
        ? new Error(
            `${errorText(cause)}; member ${hexId(to)} has no space for a second copy of its store, and cannot catch up: give it a larger volume, or replace it with an empty one`,
            { cause },
          )
        : cause;
      const text = "failed to save incoming database snapshot";
      logger.log("error", CALLER, text, { ...fields, error: errorText(error) });
      throw error;
    } finally {
      ended(isDone);
      this.#isReceiving = false;
    }
  }
}
