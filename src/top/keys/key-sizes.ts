// SPDX-License-Identifier: Apache-2.0

import { binaryString } from "../../base/binary-string.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import { FolderSizes, folderCut, type Size } from "../../base/folder-sizes.ts";
import { behind } from "../../base/key-range.ts";
import { failureText } from "../../client/failure-text.ts";
import type { Client } from "../../client/index.ts";
import { clusterSource, readingOptions } from "../../recovery/history/cluster-source.ts";
import { type Access, ALL_KEYS, CALL_MS, type KeyRange } from "../access.ts";

/** How many rows have a size, and how many keys and folders inside them; others are not kept. */
const SIZES_MAX = 200_000;

/**
 * The bytes of keys and folders, names and values. etcd tells no size without the value: they are
 * all read once, a few megabytes at a time.
 */
export class KeySizes {
  readonly #access: Access;
  readonly #rows = new Map<string, number>();
  /** The sizes inside each folder, for when the user opens it. */
  readonly #inside = new Map<string, number>();
  /** What is still to read; undefined before the start. */
  #rest: KeyRange[] | undefined;
  /** The folders around the last key, and the length of what all names of that range begin with. */
  #folders: FolderSizes | undefined;
  #prefixLength = 0;
  #client: Client | undefined;
  /** The user has stopped it. */
  isStopped = false;
  readBytes = 0;
  problem = "";

  constructor(access: Access) {
    this.#access = access;
  }

  /** How many rows have a size. */
  get count(): number {
    return this.#rows.size;
  }

  get isReading(): boolean {
    return this.#client !== undefined;
  }

  /** Whether the sizes inside the folders are known, too. */
  get isDeep(): boolean {
    return this.#rest?.length === 0 && this.#inside.size < SIZES_MAX;
  }

  of(key: Uint8Array): number | undefined {
    const name = binaryString(key);
    return this.#rows.get(name) ?? this.#inside.get(name);
  }

  /** Reads these ranges, or goes on with them. */
  want(ranges: readonly KeyRange[]): void {
    this.#rest ??= [...ranges];
    const isOver = this.#rest.length === 0 || this.isStopped || this.problem !== "";
    if (!isOver && !this.isReading) void this.#read(this.#rest);
  }

  /** Reads no more until it is wanted again. */
  pause(): void {
    this.#client?.close();
    this.#client = undefined;
  }

  /** Reads no more until the user asks again; false if nothing was being read. */
  stop(): boolean {
    const { isReading } = this;
    this.isStopped ||= isReading;
    this.pause();
    return isReading;
  }

  async #read(rest: KeyRange[]): Promise<void> {
    const client = this.#access.connect(readingOptions);
    this.#client = client;
    try {
      for (let range = rest[0]; range !== undefined; range = rest[0]) {
        const folders = this.#foldersOf(range);
        const source = await clusterSource({ client, range, revision: 0, patienceMs: CALL_MS });
        for await (const kvs of source.pieces(range)) {
          if (this.#client !== client) break;
          for (const { key, value } of kvs) {
            folders.take(key, value.length);
            this.#keep(key, key.length + value.length);
            this.readBytes += key.length + value.length;
          }
          const last = kvs.at(-1);
          if (last !== undefined) rest[0] = { ...range, key: behind(last.key) };
          this.#access.changed();
        }
        if (this.#client !== client) return;
        folders.finish();
        this.#folders = undefined;
        rest.shift();
      }
    } catch (error) {
      if (this.#client === client) this.problem = failureText(error);
    }
    client.close();
    if (this.#client !== client) return;
    this.#client = undefined;
    this.#access.changed();
  }

  #foldersOf(range: KeyRange): FolderSizes {
    if (this.#folders === undefined) {
      const prefix = range === ALL_KEYS ? EMPTY_BYTES : range.key;
      this.#prefixLength = prefix.length;
      const tell = ({ name, bytes }: Size): void => this.#keep(name, bytes);
      this.#folders = new FolderSizes(prefix, Number.POSITIVE_INFINITY, tell);
    }
    return this.#folders;
  }

  #keep(name: Uint8Array, bytes: number): void {
    const isInside = (folderCut(name, this.#prefixLength) ?? name.length) < name.length;
    const sizes = isInside ? this.#inside : this.#rows;
    if (sizes.size < SIZES_MAX) sizes.set(binaryString(name), bytes);
  }
}
