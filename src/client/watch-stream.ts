// SPDX-License-Identifier: Apache-2.0

import type { WatchRequest, WatchResponse } from "../api/gen/etcdserverpb.ts";
import type { Init } from "../api/message-codec.ts";
import type { Client } from "./client.ts";
import { statusDetails } from "./errors.ts";
import type { CallOptions } from "./options.ts";
import { nextRevision, ResumingWatchCall } from "./resuming-watch-call.ts";

/** The responses of one watch on a stream of its own. A slow consumer holds the server back. */
export class WatchStream implements AsyncIterable<WatchResponse> {
  readonly #client: Client;
  readonly #request: Init<WatchRequest>;
  readonly #options: CallOptions;

  constructor(client: Client, request: Init<WatchRequest>, options: CallOptions = {}) {
    this.#client = client;
    this.#request = request;
    this.#options = options;
  }

  /** @throws {RpcError} when the server ends the stream */
  async *[Symbol.asyncIterator](): AsyncGenerator<WatchResponse> {
    const { createRequest } = this.#request;
    let startRevision = createRequest?.startRevision ?? 0;
    let isCreated = false;
    const call: ResumingWatchCall = new ResumingWatchCall({
      client: this.#client,
      call: this.#options,
      onOpen: () => call.write({ createRequest: { ...createRequest, startRevision } }),
      onPosition: (revision) => {
        if (isCreated) startRevision = Math.max(startRevision, revision);
      },
      onBreak: () => {
        isCreated = false;
      },
    });
    for await (const { response } of call) {
      const { canceled, cancelReason } = response;
      if (canceled && this.#client.mayReopen({ details: statusDetails(cancelReason) })) {
        call.reopen();
      } else {
        isCreated = true;
        startRevision = nextRevision(response, startRevision);
        yield response;
      }
    }
  }
}
