// SPDX-License-Identifier: Apache-2.0

import { parentPort, type ResourceLimits, Worker } from "node:worker_threads";
import { errorText } from "../base/error-text.ts";
import { invariant } from "../base/invariant.ts";
import { leaveRemovedDirectory } from "../base/working-directory.ts";
import { type ArgumentsOf, CallChannel, type CallMessage, type ResultOf } from "./call-channel.ts";

export interface WorkerThreadOptions {
  /** For errors and debuggers. */
  readonly name: string;
  /** The functions that the thread may call. */
  readonly handlers?: object;
  readonly resourceLimits?: ResourceLimits;
}

/**
 * A thread whose module calls `serveParentThread`. If it crashes or exits, all calls reject. It
 * keeps the process alive only while a call is waiting.
 */
export class WorkerThread<Calls> {
  readonly #name: string;
  readonly #worker: Worker;
  readonly #channel: CallChannel<Calls>;

  constructor(url: URL, { handlers = {}, ...options }: WorkerThreadOptions) {
    const { name } = options;
    leaveRemovedDirectory();
    const worker = new Worker(url, options);
    const channel = new CallChannel<Calls>((...sent) => worker.postMessage(...sent), handlers);
    worker.on("message", (message: CallMessage) => channel.receive(message));
    worker.on("error", (cause) => {
      channel.fail(new Error(`the ${name} thread failed: ${errorText(cause)}`, { cause }));
    });
    worker.on("exit", (code) => channel.fail(`the ${name} thread exited with code ${code}`));
    worker.unref();
    this.#name = name;
    this.#worker = worker;
    this.#channel = channel;
  }

  get isRunning(): boolean {
    return !this.#channel.hasFailed;
  }

  async call<Name extends keyof Calls & string>(
    name: Name,
    ...args: ArgumentsOf<Calls[Name]>
  ): Promise<ResultOf<Calls[Name]>> {
    this.#worker.ref();
    try {
      return await this.#channel.call(name, ...args);
    } finally {
      // While the thread is being terminated, `stop` waits for its exit.
      if (this.#channel.isIdle && this.isRunning) this.#worker.unref();
    }
  }

  /** Rejects the waiting calls, and resolves when the thread has exited. */
  async stop(reason = new Error(`the ${this.#name} thread was stopped`)): Promise<void> {
    this.#channel.fail(reason);
    await this.#worker.terminate();
  }
}

/** In a `WorkerThread`: serves its calls. The result calls the parent's handlers. */
export function serveParentThread<Parent>(handlers: object): CallChannel<Parent> {
  const port = parentPort;
  invariant(port !== null, "this module runs in a worker thread");
  const channel = new CallChannel<Parent>((...sent) => port.postMessage(...sent), handlers);
  port.on("message", (message: CallMessage) => channel.receive(message));
  return channel;
}
