// SPDX-License-Identifier: Apache-2.0

import { Worker } from "node:worker_threads";
import { copyBytes } from "../../base/bytes.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import { threadUrl } from "../../base/thread-url.ts";
import type { ListAnswer, ListOrder, ListPages } from "./list-thread.ts";

const CALLER = "grpc/lists-beside.ts";
/** Lists that wait for the thread; further ones are read by the member's own. */
const WAITING_MAX = 64;

/** Reads long lists in a thread of its own, from the store as it is on disk. */
export class ListsBeside {
  readonly #directory: string;
  readonly #commit: () => Promise<void>;
  readonly #logger: Logger;
  readonly #waiting = new Map<number, (answer: ListAnswer | undefined) => void>();
  #worker: Worker | undefined;
  #lastId = 0;

  /** @param commit brings the store on disk up to date, its index included */
  constructor(directory: string, commit: () => Promise<void>, logger: Logger) {
    this.#directory = directory;
    this.#commit = commit;
    this.#logger = logger;
  }

  /**
   * All current pairs of a range, at the current revision or a later one; undefined if the caller
   * has to read them itself.
   */
  async read(from: Uint8Array, end: Uint8Array): Promise<ListPages | undefined> {
    if (this.#waiting.size >= WAITING_MAX) return undefined;
    const id = ++this.#lastId;
    const answered = Promise.withResolvers<ListAnswer | undefined>();
    this.#waiting.set(id, answered.resolve);
    try {
      await this.#commit();
      // A view would be cloned with all of its buffer.
      const order: ListOrder = { id, from: copyBytes(from), end: copyBytes(end) };
      this.#thread().postMessage(order);
      const answer = await answered.promise;
      if (answer?.error !== undefined) this.#tell(answer.error);
      return answer?.list;
    } finally {
      this.#waiting.delete(id);
    }
  }

  #thread(): Worker {
    if (this.#worker !== undefined) return this.#worker;
    const url = threadUrl("list-thread", import.meta.url);
    const worker = new Worker(url, { workerData: this.#directory, name: "long lists" });
    worker.unref();
    worker.on("message", (answer: ListAnswer) => this.#waiting.get(answer.id)?.(answer));
    worker.on("error", (error) => this.#tell(errorText(error)));
    worker.on("exit", () => {
      this.#worker = undefined;
      for (const resolve of this.#waiting.values()) resolve(undefined);
    });
    this.#worker = worker;
    return worker;
  }

  #tell(error: string): void {
    this.#logger.log("warn", CALLER, "could not read a long list beside other requests", { error });
  }

  async close(): Promise<void> {
    await this.#worker?.terminate();
  }
}
