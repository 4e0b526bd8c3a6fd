// SPDX-License-Identifier: Apache-2.0

import { createHmac, randomBytes } from "node:crypto";
import { threadUrl } from "../../base/thread-url.ts";
import { WorkerThread } from "../../platform/worker-thread.ts";
import type { PasswordCalls } from "./password-thread.ts";

/** Passwords that wait for the thread; further ones are refused. */
export const WAITING_MAX = 256;
/** Correct passwords that are cached; beyond it, the oldest is dropped. */
export const VERIFIED_MAX = 10_000;

const FINGERPRINT_KEY_BYTES = 32;

/** Whether the caller no longer waits for the answer. */
type IsOver = () => boolean;

type Thread = WorkerThread<PasswordCalls>;

/**
 * Hashes and checks passwords outside the event loop. Successful checks are cached under
 * fingerprints of hash and password with a key of this process, so that frequent logins do not pay
 * for the slow hash each time.
 */
export class Passwords {
  readonly #cost: number;
  readonly #fingerprintKey = randomBytes(FINGERPRINT_KEY_BYTES);
  readonly #verified = new Set<string>();
  #thread: Thread | undefined;
  #waiting = 0;
  /** Settles when the last waiting request has. */
  #queue: Promise<unknown> = Promise.resolve();

  /** `cost`: of new hashes, as a power of two. */
  constructor(cost: number) {
    this.#cost = cost;
  }

  /** Whether another request is accepted. */
  get hasRoom(): boolean {
    return this.#waiting < WAITING_MAX;
  }

  /** The hash of a new password; undefined if it is too long, or the caller no longer waits. */
  hash(password: string, isOver: IsOver = () => false): Promise<Uint8Array | undefined> {
    return this.#enqueue(isOver, (thread) => thread.call("hashPassword", password, this.#cost));
  }

  /** Whether it was found correct before; does not wait. */
  isKnown(password: string, hash: Uint8Array): boolean {
    return this.#verified.has(this.#fingerprint(password, hash));
  }

  async isRight(
    password: string,
    hash: Uint8Array,
    isOver: IsOver = () => false,
  ): Promise<boolean> {
    const fingerprint = this.#fingerprint(password, hash);
    if (this.#verified.has(fingerprint)) return true;
    // The store's memory cannot be transferred to another thread.
    const copy = Uint8Array.from(hash);
    const compare = (thread: Thread) => thread.call("isPassword", password, copy);
    if ((await this.#enqueue(isOver, compare)) !== true) return false;
    this.#verified.add(fingerprint);
    for (const oldest of this.#verified) {
      if (this.#verified.size <= VERIFIED_MAX) break;
      this.#verified.delete(oldest);
    }
    return true;
  }

  /** Ends the thread; waiting requests fail. */
  async stop(): Promise<void> {
    await this.#thread?.stop();
  }

  #fingerprint(password: string, hash: Uint8Array): string {
    return createHmac("sha256", this.#fingerprintKey)
      .update(hash)
      .update(password)
      .digest("latin1");
  }

  /** Runs requests one at a time, so that those whose caller has gone can be skipped. */
  #enqueue<T>(isOver: IsOver, run: (thread: Thread) => Promise<T>): Promise<T | undefined> {
    // The thread starts with the first password: most members never need it.
    if (this.#thread?.isRunning !== true) {
      const url = threadUrl("password-thread", import.meta.url);
      this.#thread = new WorkerThread(url, { name: "password" });
    }
    const thread = this.#thread;
    this.#waiting++;
    const result = this.#queue
      .then(() => (isOver() ? undefined : run(thread)))
      .finally(() => this.#waiting--);
    this.#queue = result.catch(() => {});
    return result;
  }
}
