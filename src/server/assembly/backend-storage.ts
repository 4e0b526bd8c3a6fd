// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { durationText } from "../../base/duration-text.ts";
import { errorText } from "../../base/error-text.ts";
import {
  type Backend,
  SliceTimer,
  storageVersionOf,
  WholeHash,
  wholeText,
} from "../../core/backend/index.ts";
import type { MaintenanceTimes, Storage } from "../grpc/index.ts";
import { sizeFields } from "./logs/store-log.ts";

const CALLER = "assembly/backend-storage.ts";

interface StorageObservers {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly times: Pick<MaintenanceTimes, "defragmenting" | "defragmented">;
}

/** The store as the Maintenance service sees it. */
export class BackendStorage implements Storage {
  readonly #quota: { readonly bytes: number };
  readonly #backend: Backend;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #times: StorageObservers["times"];
  #defragmentations = 0;

  constructor(backend: Backend, quota: { readonly bytes: number }, observers: StorageObservers) {
    this.#backend = backend;
    this.#quota = quota;
    this.#clock = observers.clock;
    this.#logger = observers.logger;
    this.#times = observers.times;
  }

  get quotaBytes(): number {
    return this.#quota.bytes;
  }

  get isDefragmenting(): boolean {
    return this.#defragmentations > 0;
  }

  async defragment(): Promise<void> {
    const beganMs = this.#clock.monotonicMs();
    const before = this.#backend.sizeBytes();
    this.#logger.log("info", CALLER, "starting defragment");
    this.#logger.log("info", CALLER, "defragmenting", sizeFields(this.#backend));
    this.#times.defragmenting(++this.#defragmentations);
    try {
      await this.#backend.defragment();
    } catch (cause) {
      const error = errorText(cause);
      this.#logger.log("warn", CALLER, "failed to defragment", { error });
      throw cause;
    } finally {
      this.#times.defragmenting(--this.#defragmentations);
    }
    const tookMs = this.#clock.monotonicMs() - beganMs;
    this.#times.defragmented(tookMs);
    this.#logger.log("info", CALLER, "finished defragmenting directory", {
      "current-db-size-bytes-diff": this.#backend.sizeBytes() - before,
      ...sizeFields(this.#backend),
      took: durationText(tookMs),
    });
    this.#logger.log("info", CALLER, "finished defragment");
  }

  sizeBytes(): number {
    const { dataBytes, fileUsage, usedBytes } = this.#backend;
    return dataBytes + Math.max(0, fileUsage.fileBytes - usedBytes);
  }

  sizeInUseBytes(): number {
    return this.#backend.dataBytes;
  }

  wholeHash(): WholeHash {
    return new WholeHash(this.#backend.pin(), new SliceTimer(this.#clock));
  }

  storageVersion(): string {
    const version = storageVersionOf(this.#backend);
    return version === undefined ? "" : wholeText(version);
  }
}
