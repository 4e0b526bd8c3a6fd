// SPDX-License-Identifier: Apache-2.0

import { invariant } from "../../../base/invariant.ts";
import type { HubStream, WatchDelivery, Watcher, WatchRange } from "./watcher.ts";
import { WatcherGroup } from "./watcher-group.ts";

/** The heap that a watcher takes besides its range; measured on Node 26. */
const WATCHER_BYTES = 1000;
/** The heap that the ID of a cancelled watcher takes. */
const ID_BYTES = 64;

export function watcherBytes({ start, end }: WatchRange): number {
  return WATCHER_BYTES + start.length + (end?.length ?? 0);
}

/**
 * All changes of a watcher's state are made here, so that the state field, the group, the queue,
 * the stream's victims and the counters always agree.
 */
export class WatcherStates {
  readonly hashSeed: number;
  /** Synced watchers by range. */
  readonly synced: WatcherGroup;
  /** Unsynced watchers in the order of their turns. */
  readonly unsynced: Set<Watcher> = new Set();
  /** If set, collects the watchers that become synced. */
  joined: Set<Watcher> | undefined;
  #watcherCount = 0;
  #laggingCount = 0;
  #bytes = 0;

  constructor(hashSeed: number) {
    this.hashSeed = hashSeed;
    this.synced = new WatcherGroup(hashSeed);
  }

  /** All watchers that are not closed. */
  get watcherCount(): number {
    return this.#watcherCount;
  }

  /** Unsynced watchers and victims. */
  get laggingCount(): number {
    return this.#laggingCount;
  }

  /** The memory of all watchers, and of the IDs that cancelled ones still use. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Adds a new watcher. */
  open(watcher: Watcher, state: "synced" | "unsynced"): void {
    invariant(watcher.state === "closed", "a watcher is opened once");
    this.#watcherCount++;
    this.#count(watcher.stream, watcherBytes(watcher.options.range));
    watcher.stream.watchers.set(watcher.id, watcher);
    this.#enter(watcher, state);
  }

  toSynced(watcher: Watcher): void {
    this.#leave(watcher);
    this.#enter(watcher, "synced");
  }

  /** Moves or adds the watcher to the end of the queue. */
  toUnsynced(watcher: Watcher): void {
    this.#leave(watcher);
    this.#enter(watcher, "unsynced");
  }

  toVictim(watcher: Watcher): void {
    this.#leave(watcher);
    this.#enter(watcher, "victim");
  }

  close(watcher: Watcher): void {
    this.#leave(watcher);
    this.#watcherCount--;
    this.#count(watcher.stream, -watcherBytes(watcher.options.range));
    watcher.stream.watchers.delete(watcher.id);
    watcher.state = "closed";
    watcher.pending = undefined;
  }

  /** Closes a watcher, and tells its client from which revision on it can watch again. */
  cancel(
    watcher: Watcher,
    cause: Pick<WatchDelivery, "compactRevision" | "exceededBytes" | "readError">,
  ): void {
    const { id, stream } = watcher;
    this.close(watcher);
    stream.compactedIds.add(id);
    this.#count(stream, ID_BYTES);
    stream.deliver({ watchId: id, revision: 0, fragment: false, events: [], ...cause });
  }

  /** Frees the ID of a cancelled watcher; false if it is not one. */
  releaseId(stream: HubStream, id: bigint): boolean {
    const wasUsed = stream.compactedIds.delete(id);
    if (wasUsed) this.#count(stream, -ID_BYTES);
    return wasUsed;
  }

  /** The stream has room again: its victims join the queue. */
  releaseVictims(stream: HubStream): void {
    for (const watcher of [...stream.victims]) this.toUnsynced(watcher);
  }

  #count(stream: HubStream, bytes: number): void {
    stream.bytes += bytes;
    this.#bytes += bytes;
  }

  #enter(watcher: Watcher, state: "synced" | "unsynced" | "victim"): void {
    watcher.state = state;
    if (state === "synced") {
      watcher.scans = false;
      this.synced.add(watcher);
      this.joined?.add(watcher);
      return;
    }
    watcher.stream.laggingCount++;
    this.#laggingCount++;
    if (state === "unsynced") this.unsynced.add(watcher);
    else watcher.stream.victims.add(watcher);
  }

  #leave(watcher: Watcher): void {
    invariant(watcher.state !== "closed", "a closed watcher changes no more");
    if (watcher.state === "synced") {
      this.synced.delete(watcher);
      this.joined?.delete(watcher);
      return;
    }
    watcher.stream.laggingCount--;
    this.#laggingCount--;
    if (watcher.state === "unsynced") this.unsynced.delete(watcher);
    else watcher.stream.victims.delete(watcher);
  }
}
