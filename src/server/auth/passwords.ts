// SPDX-License-Identifier: Apache-2.0

import { createHmac, randomBytes } from "node:crypto";
import { Worker } from "node:worker_threads";
import { threadUrl } from "../../base/thread-url.ts";
import type { PasswordAnswer, PasswordJob } from "./password-thread.ts";

/** Passwords that wait for the thread; further ones are refused. */
export const WAITING_MAX = 256;
/** Correct passwords that are cached; beyond it, the oldest is dropped. */
export const VERIFIED_MAX = 10_000;

const FINGERPRINT_KEY_BYTES = 32;

/** Whether the caller no longer waits for the answer. */
type IsOver = () => boolean;

interface Waiting {
  readonly job: PasswordJob;
  readonly isOver: IsOver;
  readonly resolve: (answer: PasswordAnswer) => void;
  readonly reject: (error: Error) => void;
}

/**
 * Hashes and checks passwords outside the event loop. Successful checks are cached under
 * fingerprints of hash and password with a key of this process, so that frequent logins do not pay
 * for the slow hash each time.
 */
export class Passwords {
  readonly #cost: number;
  readonly #fingerprintKey = randomBytes(FINGERPRINT_KEY_BYTES);
  readonly #verified = new Set<string>();
  readonly #waiting: Waiting[] = [];
  #worker: Worker | undefined;
  #isAtWork = false;

  /** `cost`: of new hashes, as a power of two. */
  constructor(cost: number) {
    this.#cost = cost;
  }

  /** Whether another request is accepted. */
  get hasRoom(): boolean {
    return this.#waiting.length < WAITING_MAX;
  }

  /** The hash of a new password; undefined if it is too long, or the caller no longer waits. */
  async hash(password: string, isOver: IsOver = () => false): Promise<Uint8Array | undefined> {
    const answer = await this.#ask({ kind: "hash", password, cost: this.#cost }, isOver);
    return answer instanceof Uint8Array ? answer : undefined;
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
    const job = { kind: "compare", password, hash: Uint8Array.from(hash) } as const;
    if ((await this.#ask(job, isOver)) !== true) return false;
    this.#verified.add(fingerprint);
    for (const oldest of this.#verified) {
      if (this.#verified.size <= VERIFIED_MAX) break;
      this.#verified.delete(oldest);
    }
    return true;
  }

  /** Ends the thread; waiting requests fail. */
  async stop(): Promise<void> {
    const worker = this.#worker;
    this.#worker = undefined;
    await worker?.terminate();
  }

  #fingerprint(password: string, hash: Uint8Array): string {
    return createHmac("sha256", this.#fingerprintKey)
      .update(hash)
      .update(password)
      .digest("latin1");
  }

  #ask(job: PasswordJob, isOver: IsOver): Promise<PasswordAnswer> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ job, isOver, resolve, reject });
      this.#next();
    });
  }

  /** Gives the thread the oldest waiting request; skips those whose caller has gone. */
  #next(): void {
    if (this.#isAtWork) return;
    while (this.#waiting[0]?.isOver() === true) this.#waiting.shift()?.resolve(undefined);
    const [first] = this.#waiting;
    if (first === undefined) return;
    this.#isAtWork = true;
    this.#worker ??= this.#start();
    this.#worker.postMessage(first.job);
  }

  /** The thread starts with the first password: most members never need it. */
  #start(): Worker {
    const url = threadUrl("password-thread", import.meta.url);
    const worker = new Worker(url, { name: "passwords" });
    worker.unref();
    worker.on("message", (answer: PasswordAnswer) => {
      this.#isAtWork = false;
      this.#waiting.shift()?.resolve(answer);
      this.#next();
    });
    const ended = (error: Error): void => {
      if (this.#worker === worker) this.#worker = undefined;
      this.#isAtWork = false;
      for (const { reject } of this.#waiting.splice(0)) reject(error);
    };
    worker.on("error", ended);
    worker.on("exit", () => ended(new Error("the password thread has exited")));
    return worker;
  }
}
