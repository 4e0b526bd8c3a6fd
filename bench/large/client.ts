// SPDX-License-Identifier: Apache-2.0
// The client of a large store, whose source is test/interop/go/load/large.go.

import { startGoLoad } from "../cluster/go-load.ts";
import type { LineProcess } from "../line-process.ts";

const VALUE_BYTES_MEAN = 3000;

export type Order =
  /** Writes all keys in random order. */
  | { readonly name: "load" }
  /** Writes other keys. */
  | { readonly name: "write"; readonly puts: number }
  /** Fails unless all keys are counted. */
  | { readonly name: "count" }
  /** Lists one group of keys in so many, and fails unless each key and value is as loaded. */
  | { readonly name: "list"; readonly every: number }
  /** Starts to write and read at a fixed rate. */
  | { readonly name: "probe" }
  /** Ends the probe. */
  | { readonly name: "take" };

export interface Probed {
  readonly slowestMillis: number;
  /** Includes the requests that took more than five seconds. */
  readonly failures: number;
}

export class LargeClient {
  readonly #load: LineProcess;

  private constructor(load: LineProcess) {
    this.#load = load;
  }

  static async start(bytes: number, scale: number, cleanup: AsyncDisposableStack) {
    const keys = Math.ceil(bytes / VALUE_BYTES_MEAN / scale);
    const flags = ["-large", `-keys=${keys}`, `-value-scale=${scale}`];
    return new LargeClient(await startGoLoad(flags, cleanup));
  }

  run(url: string, order: Order): Promise<string> {
    return this.#load.request(JSON.stringify({ ...order, url }));
  }

  async startProbe(url: string): Promise<void> {
    await this.run(url, { name: "probe" });
  }

  async endProbe(url: string): Promise<Probed> {
    return JSON.parse(await this.run(url, { name: "take" })) as Probed;
  }
}
