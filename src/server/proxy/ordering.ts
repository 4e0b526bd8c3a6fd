// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { GrpcCode } from "../../api/rpc-errors.ts";
import { RpcError } from "../../client/index.ts";

/** How often each endpoint may give a response that is too old before the read fails. */
const ROUNDS_MAX = 5;

/** Reads that never show an older revision than any response before them. */
export class Ordering {
  /** 0 until the first response: only a linearizable read may give that one. */
  #newest = 0;

  get isNew(): boolean {
    return this.#newest === 0;
  }

  /** Takes note of a response of the KV service. */
  saw(answer: Uint8Array): void {
    this.#newest = Math.max(this.#newest, revisionOf(answer));
  }

  isOlder(answer: Uint8Array): boolean {
    return revisionOf(answer) < this.#newest;
  }

  /**
   * Repeats a read, each time with the next endpoint, until its response is new enough.
   * @throws {RpcError} if no endpoint has one
   */
  async read(endpoints: number, ask: () => Promise<Uint8Array>): Promise<Uint8Array> {
    const newest = this.#newest;
    for (let attempt = 0; attempt < ROUNDS_MAX * endpoints; attempt++) {
      const answer = await ask();
      if (revisionOf(answer) >= newest) return answer;
    }
    const text =
      "etcdclient: no cluster members have a revision higher than the previously received revision";
    throw new RpcError(GrpcCode.unknown, text);
  }
}

/** The response to a compaction has only what all responses begin with. */
function revisionOf(answer: Uint8Array): number {
  return KVService.compact.response.decode(answer).header?.revision ?? 0;
}
