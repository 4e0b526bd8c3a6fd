// SPDX-License-Identifier: Apache-2.0

import { Worker } from "node:worker_threads";
import { copyBytes } from "../../../base/bytes.ts";
import type { Logger } from "../../../base/contracts/logger.ts";
import { errorText } from "../../../base/error-text.ts";
import { threadUrl } from "../../../base/thread-url.ts";
import type { UnreadRange } from "../../../core/mvcc/index.ts";
import type { ListAnswer, ListJob, ListPages } from "./list-thread.ts";

const CALLER = "grpc/kv/range-worker.ts";
/** Lists that wait for the thread; further ones are read by the main thread. */
const WAITING_MAX = 64;
/** How long a list waits for the store's commit, in milliseconds: the disk may have stalled. */
const COMMIT_MS_MAX = 500;

export interface RangeWorkerOptions {
  readonly directory: string;
  /** Brings the store on disk up to date, its index included. */
  readonly commit: () => Promise<void>;
  /** Memory that responses may still take. */
  readonly freeBytes: () => number;
  readonly logger: Logger;
}

/** Reads long lists in a thread of its own, one at a time, from the store as it is on disk. */
export class RangeWorker {
  readonly #options: RangeWorkerOptions;
  #worker: Worker | undefined;
  #waiting = 0;
  /** Resolves when the last list in the queue has been passed to its caller. */
  #last: Promise<unknown> = Promise.resolve();
  #answered: ((answer: ListAnswer | undefined) => void) | undefined;

  constructor(options: RangeWorkerOptions) {
    this.#options = options;
  }

  /**
   * Passes the pairs of a range to `take`. It gets undefined if the caller has to read them itself,
   * or has cancelled; and a number of bytes if the list is larger than that, for which there is no
   * memory.
   */
  read(
    range: UnreadRange,
    caller: { readonly ended: boolean },
    take: (list: ListPages | number | undefined) => void,
  ): void {
    if (this.#waiting >= WAITING_MAX) return take(undefined);
    this.#waiting++;
    const done = (list: ListPages | number | undefined): void => {
      this.#waiting--;
      take(list);
    };
    const failed = (error: unknown): void => this.#logFailure(errorText(error));
    const queue = (isCommitted: boolean): void => {
      if (!isCommitted) return done(undefined);
      // The next list begins after this one's memory is counted.
      const next = async () => done(caller.ended ? undefined : await this.#ask(range));
      this.#last = this.#last.then(next).catch(failed);
    };
    this.#isCommittedInTime().then(queue).catch(failed);
  }

  #isCommittedInTime(): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, COMMIT_MS_MAX, false);
      const end = (isCommitted: boolean): void => {
        clearTimeout(timer);
        resolve(isCommitted);
      };
      this.#options.commit().then(
        () => end(true),
        () => end(false),
      );
    });
  }

  async #ask(range: UnreadRange): Promise<ListPages | number | undefined> {
    const answered = Promise.withResolvers<ListAnswer | undefined>();
    this.#answered = answered.resolve;
    try {
      // A view would be cloned with all of its buffer.
      const [from, to] = [copyBytes(range.from), range.to && copyBytes(range.to)];
      const job: ListJob = { ...range, from, to, bytesMax: this.#options.freeBytes() };
      this.#thread().postMessage(job);
    } catch (error) {
      answered.resolve({ list: undefined, error: errorText(error) });
    }
    const answer = await answered.promise;
    this.#answered = undefined;
    if (answer?.error !== undefined) this.#logFailure(answer.error);
    return answer?.list;
  }

  #thread(): Worker {
    if (this.#worker !== undefined) return this.#worker;
    const url = threadUrl("list-thread", import.meta.url);
    const worker = new Worker(url, { workerData: this.#options.directory, name: "long lists" });
    worker.unref();
    worker.on("message", (answer: ListAnswer) => this.#answered?.(answer));
    worker.on("error", (error) => this.#logFailure(errorText(error)));
    worker.on("exit", () => {
      this.#worker = undefined;
      this.#answered?.(undefined);
    });
    this.#worker = worker;
    return worker;
  }

  #logFailure(error: string): void {
    this.#options.logger.log("warn", CALLER, "failed to read a long list in a worker thread", {
      error,
    });
  }

  async close(): Promise<void> {
    await this.#worker?.terminate();
  }
}
