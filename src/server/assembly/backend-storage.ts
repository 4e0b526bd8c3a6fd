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
import type { Storage } from "../grpc/index.ts";
import { sizeFields } from "./logs/store-log.ts";

const CALLER = "assembly/backend-storage.ts";

/** The store as the Maintenance service sees it. */
export class BackendStorage implements Storage {
  readonly #quota: { readonly bytes: number };
  readonly #backend: Backend;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #defragmentations = 0;

  constructor(backend: Backend, quota: { readonly bytes: number }, clock: Clock, logger: Logger) {
    this.#backend = backend;
    this.#quota = quota;
    this.#clock = clock;
    this.#logger = logger;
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
    this.#defragmentations++;
    try {
      await this.#backend.defragment();
    } catch (cause) {
      const error = errorText(cause);
      this.#logger.log("warn", CALLER, "failed to defragment", { error });
      throw cause;
    } finally {
      this.#defragmentations--;
    }
    this.#logger.log("info", CALLER, "finished defragmenting directory", {
      "current-db-size-bytes-diff": this.#backend.sizeBytes() - before,
      ...sizeFields(this.#backend),
      took: durationText(this.#clock.monotonicMs() - beganMs),
    });
    this.#logger.log("info", CALLER, "finished defragment");
  }

  sizeBytes(): number {
    return this.#backend.sizeBytes();
  }

  sizeInUseBytes(): number {
    return this.#backend.sizeInUseBytes();
  }

  wholeHash(): WholeHash {
    return new WholeHash(this.#backend.pin(), new SliceTimer(this.#clock));
  }

  storageVersion(): string {
    const version = storageVersionOf(this.#backend);
    return version === undefined ? "" : wholeText(version);
  }
}
