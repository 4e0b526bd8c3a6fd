// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { prefixEnd } from "../../base/key-range.ts";
import { type Access, callOptions } from "../access.ts";
import type { KeyRow } from "./key-folder.ts";

/** Counts in flight. */
const CALLS_MAX = 16;

/** The number of keys in folders. Members count names without reading values. */
export class FolderCounts {
  readonly #access: Access;
  /** Undefined if the user may not read all of the folder. */
  readonly #counts = new Map<KeyRow, number | undefined>();
  #wanted: KeyRow[] = [];
  #isReading = false;

  constructor(access: Access) {
    this.#access = access;
  }

  /** How many folders were counted. */
  get size(): number {
    return this.#counts.size;
  }

  of(folder: KeyRow): number | undefined {
    return this.#counts.get(folder);
  }

  /** Counts these folders, a few at a time, instead of those wanted before. */
  want(folders: readonly KeyRow[]): void {
    this.#wanted = folders.filter((folder) => !this.#counts.has(folder));
    if (!this.#isReading && this.#wanted.length > 0) void this.#read();
  }

  get isReading(): boolean {
    return this.#isReading;
  }

  async #read(): Promise<void> {
    this.#isReading = true;
    while (this.#wanted.length > 0) {
      const next = this.#wanted.splice(0, CALLS_MAX).filter((folder) => !this.#counts.has(folder));
      await Promise.all(next.map(async (one) => this.#counts.set(one, await this.#count(one.key))));
      this.#access.changed();
    }
    this.#isReading = false;
    this.#access.changed();
  }

  async #count(key: Uint8Array): Promise<number | undefined> {
    const request = { key, rangeEnd: prefixEnd(key), countOnly: true, serializable: true };
    const options = { ...callOptions(), repeatable: true };
    try {
      return (await this.#access.call(KVService.range, request, options)).count;
    } catch {
      return undefined;
    }
  }
}
