// SPDX-License-Identifier: Apache-2.0

import type { LeaseTerm } from "./lease-term.ts";

/** Keys that one proxy owns, */
const KEYS_MAX = 8192;
/** and the total size of their responses. Beyond it, others go to the cluster, */
const BYTES_MAX = 64 * 1024 * 1024;
/** until a key was not read for this long, and is evicted. */
const UNREAD_MS = 60_000;
/** How long a key is not acquired again after another proxy wanted it, or had it. */
const REST_MS = 2000;
/** Such keys; beyond it the oldest may be acquired early. */
const RESTING_MAX = 8192;

/** An event of a leasing key, by the key that it stands for. */
export interface LeasingEvent {
  readonly key: string;
  readonly revision: number;
  readonly change:
    | "deleted"
    /** It exists, with this proxy's lease; `revoked` if another proxy wants to write. */
    | { readonly createRevision: number; readonly isRevoked: boolean };
}

export interface OwnedKeysOptions {
  /** Of the lease to which the leasing keys belong. */
  readonly term: LeaseTerm;
  /** Events of leasing keys follow from the revision after this one. */
  readonly revision: number;
  readonly nowMs: () => number;
  /** Reports writes that bypass leasing, until the returned function is called. */
  readonly follow: (key: string, createRevision: number) => () => void;
  /** Deletes the leasing key that was created at this revision. */
  readonly release: (key: string, createRevision: number) => void;
}

/** A key whose leasing key was created at a revision. */
export interface OwnedKey {
  readonly key: string;
  readonly createRevision: number;
}

interface Entry extends OwnedKey {
  /** The response is the state at this revision. */
  revision: number;
  answer: Uint8Array | undefined;
  readAtMs: number;
  /** Writes of this proxy without a result. */
  writes: number;
  /** Its leasing key is being deleted. */
  isLeaving: boolean;
  readonly unfollow: () => void;
}

/**
 * The keys that this proxy may serve from memory: while their leasing keys exist, no other proxy
 * writes them.
 *
 * Responses of the cluster may be late, so they never bring back what the watch on the leasing keys has
 * already seen go. An entry therefore stays until the watch reports that its leasing key is gone.
 */
export class OwnedKeys {
  readonly #options: OwnedKeysOptions;
  /** The least recently read one first. */
  readonly #entries = new Map<string, Entry>();
  readonly #restUntilMs = new Map<string, number>();
  /** Of the last event. */
  #revision: number;
  #bytes = 0;

  constructor(options: OwnedKeysOptions) {
    this.#options = options;
    this.#revision = options.revision;
  }

  get size(): number {
    return this.#entries.size;
  }

  /** The response to a read of the key, if it is certain to be the current one. */
  read(key: string): Uint8Array | undefined {
    const entry = this.#entries.get(key);
    if (entry?.answer === undefined || entry.writes > 0) return undefined;
    if (this.#options.term.restMs <= 0) return undefined;
    entry.readAtMs = this.#options.nowMs();
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    return entry.answer;
  }

  mayAcquire(key: string): boolean {
    if (this.#entries.has(key) || this.#options.term.restMs <= 0) return false;
    if ((this.#restUntilMs.get(key) ?? 0) > this.#options.nowMs()) return false;
    if (this.#entries.size < KEYS_MAX) return true;
    this.#makeRoom();
    return false;
  }

  /** The cluster has confirmed that this proxy's leasing key exists. */
  acquired(key: string, createRevision: number): void {
    if (createRevision > this.#revision) this.#add(key, createRevision);
  }

  /** Leaves the key to others for a while. */
  rest(key: string): void {
    this.#restUntilMs.delete(key);
    this.#restUntilMs.set(key, this.#options.nowMs() + REST_MS);
    if (this.#restUntilMs.size <= RESTING_MAX) return;
    for (const oldest of this.#restUntilMs.keys()) {
      this.#restUntilMs.delete(oldest);
      return;
    }
  }

  /** @param answer undefined if it must not be kept */
  learn(key: string, revision: number, answer: Uint8Array | undefined): void {
    const entry = this.#entries.get(key);
    if (entry === undefined || entry.isLeaving || revision < entry.revision) return;
    entry.revision = revision;
    this.#keep(entry, answer);
    if (this.#bytes <= BYTES_MAX) return;
    this.#keep(entry, undefined);
    this.#makeRoom();
  }

  /** The key was written, perhaps through this proxy. */
  changed(key: string, revision: number): void {
    const entry = this.#entries.get(key);
    if (entry !== undefined && revision > entry.revision) this.learn(key, revision, undefined);
  }

  /** Begins a write that succeeds only while the key is owned; undefined if it is not. */
  beginWrite(key: string): OwnedKey | undefined {
    const entry = this.#entries.get(key);
    if (entry === undefined || entry.isLeaving) return undefined;
    entry.writes++;
    return entry;
  }

  /** The write has succeeded, or has certainly changed nothing. */
  endWrite({ key, createRevision }: OwnedKey): void {
    const entry = this.#entries.get(key);
    if (entry?.createRevision === createRevision) entry.writes--;
  }

  /** After a write without a result, which may still happen, but not without the leasing key. */
  leave({ key, createRevision }: OwnedKey): void {
    const entry = this.#entries.get(key);
    if (entry?.createRevision === createRevision) this.#leave(entry);
  }

  owns({ key, createRevision }: OwnedKey): boolean {
    const entry = this.#entries.get(key);
    return entry?.createRevision === createRevision && !entry.isLeaving;
  }

  /** Takes the events of leasing keys, in order. */
  take({ key, revision, change }: LeasingEvent): void {
    this.#revision = Math.max(this.#revision, revision);
    const entry = this.#entries.get(key);
    if (change === "deleted") {
      if (entry !== undefined && entry.createRevision < revision) this.#remove(entry);
      return;
    }
    // The response to the acquisition may be late, or lost.
    const owned = this.#add(key, change.createRevision);
    if (!change.isRevoked) return;
    this.rest(key);
    this.#leave(owned);
  }

  /** Forgets everything; the leasing keys go with their lease. */
  close(): void {
    // Responses in flight add nothing any more.
    this.#revision = Number.POSITIVE_INFINITY;
    for (const entry of this.#entries.values()) this.#remove(entry);
  }

  #add(key: string, createRevision: number): Entry {
    const before = this.#entries.get(key);
    if (before !== undefined && before.createRevision >= createRevision) return before;
    if (before !== undefined) this.#remove(before);
    const entry: Entry = {
      key,
      createRevision,
      revision: createRevision,
      answer: undefined,
      readAtMs: this.#options.nowMs(),
      writes: 0,
      isLeaving: false,
      unfollow: this.#options.follow(key, createRevision),
    };
    this.#entries.set(key, entry);
    return entry;
  }

  #keep(entry: Entry, answer: Uint8Array | undefined): void {
    this.#bytes += (answer?.length ?? 0) - (entry.answer?.length ?? 0);
    entry.answer = answer;
  }

  /** Gives up the key that was not read for longest, if it is idle. */
  #makeRoom(): void {
    for (const entry of this.#entries.values()) {
      if (entry.isLeaving) continue;
      if (this.#options.nowMs() - entry.readAtMs >= UNREAD_MS) this.#leave(entry);
      return;
    }
  }

  #leave(entry: Entry): void {
    if (entry.isLeaving) return;
    entry.isLeaving = true;
    this.#keep(entry, undefined);
    entry.unfollow();
    this.#options.release(entry.key, entry.createRevision);
  }

  #remove(entry: Entry): void {
    this.#keep(entry, undefined);
    if (!entry.isLeaving) entry.unfollow();
    this.#entries.delete(entry.key);
  }
}
