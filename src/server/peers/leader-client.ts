// SPDX-License-Identifier: Apache-2.0

import {
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  type LeaseTimeToLiveResponse,
} from "../../api/gen/etcdserverpb.ts";
import { LeaseInternalRequest, LeaseInternalResponse } from "../../api/gen/leasepb.ts";
import { type RpcError, rpcErrors } from "../../api/rpc-errors.ts";
import type { LeaderLeases, LeaseAnswer, MembersOutcome } from "../grpc/index.ts";
import type { PeerAnswer, PeerClient, PeerRequest } from "./peer-request.ts";
import { PROMOTE_PATH, promotionOutcome } from "./promotion.ts";
import { type BatchedRenewal, RETRY_MS, type RenewalBatches } from "./renewal-batches.ts";

export const LEASES_PATH = "/leases";
export const LEASES_INTERNAL_PATH = "/leases/internal";

export interface LeaderClientOptions {
  readonly client: PeerClient;
  /** The leader's URLs; none while there is no leader. */
  readonly leaderUrls: () => readonly string[];
  /** Resolves when `leaderUrls` has any, or after this many milliseconds. */
  readonly whenLed: (timeoutMs: number) => Promise<unknown>;
  /** Aborted when another member takes over from the current leader. */
  readonly leaderSignal: () => AbortSignal;
  readonly timeoutMs: number;
  readonly batches: Pick<RenewalBatches, "renew">;
}

interface Question extends Pick<PeerRequest, "path" | "body" | "headers" | "keepsConnection"> {
  readonly deadlineMs?: number;
}

interface Refused {
  readonly kind: "refused";
  readonly error: RpcError;
}

/**
 * Asks the leader, at its peer port, what only a leader knows or decides: the time of leases, and
 * whether a learner has come far enough. Tries again, also at the next leader, until the time is up.
 */
export class LeaderClient implements LeaderLeases {
  readonly #options: LeaderClientOptions;

  constructor(options: LeaderClientOptions) {
    this.#options = options;
  }

  renew(ID: bigint): Promise<LeaseAnswer<number>> {
    const deadlineMs = this.#deadlineMs();
    return new Promise((resolve, reject) => {
      let isSent = false;
      const renewOne = (): void => {
        if (!isSent) this.#renewOne(ID, deadlineMs).then(resolve, reject);
        isSent = true;
      };
      const batched = (outcome: BatchedRenewal): void => {
        if (outcome === undefined) renewOne();
        else if (outcome === "timed out") resolve({ kind: "refused", error: rpcErrors.timeout });
        else resolve({ kind: "answer", answer: outcome });
      };
      this.#options.batches.renew(ID, renewOne).then(batched, reject);
    });
  }

  #renewOne(ID: bigint, deadlineMs: number): Promise<LeaseAnswer<number>> {
    const body = LeaseKeepAliveRequest.encode({ ID });
    return this.#ask({ path: LEASES_PATH, body, keepsConnection: true, deadlineMs }, (response) => {
      if (isLeaseNotFound(response)) return { kind: "answer", answer: 0 };
      if (response.status !== 200) return undefined;
      const renewed = LeaseKeepAliveResponse.decode(response.body);
      return renewed.ID === ID ? { kind: "answer", answer: renewed.TTL } : undefined;
    });
  }

  timeToLive(ID: bigint, keys: boolean): Promise<LeaseAnswer<LeaseTimeToLiveResponse | undefined>> {
    const body = LeaseInternalRequest.encode({ LeaseTimeToLiveRequest: { ID, keys } });
    return this.#ask({ path: LEASES_INTERNAL_PATH, body, keepsConnection: true }, (response) => {
      if (isLeaseNotFound(response)) return { kind: "answer", answer: undefined };
      if (response.status !== 200) return undefined;
      const { LeaseTimeToLiveResponse: found } = LeaseInternalResponse.decode(response.body);
      return found?.ID === ID ? { kind: "answer", answer: found } : undefined;
    });
  }

  /** `token` is the caller's, which the leader checks. */
  promote(id: bigint, token: string | undefined): Promise<MembersOutcome> {
    const headers = token === undefined ? {} : { Authorization: token };
    return this.#ask({ path: `${PROMOTE_PATH}${id}`, headers }, promotionOutcome);
  }

  #deadlineMs(): number {
    return performance.now() + this.#options.timeoutMs;
  }

  /** `read` returns undefined for a response that is not a leader's; it may throw. */
  async #ask<T>(
    { deadlineMs = this.#deadlineMs(), ...question }: Question,
    read: (response: PeerAnswer) => T | undefined,
  ): Promise<T | Refused> {
    const { client, leaderUrls, whenLed, leaderSignal } = this.#options;
    const headers = { "Content-Type": "application/protobuf", ...question.headers };
    let error: RpcError = rpcErrors.noLeader;
    for (;;) {
      const urls = leaderUrls();
      // A leader that was asked may still act on the request.
      if (urls.length > 0) error = rpcErrors.timeout;
      const leftMs = deadlineMs - performance.now();
      if (leftMs <= 0) return { kind: "refused", error };
      if (urls.length === 0) {
        await whenLed(leftMs);
        continue;
      }
      // A paused or stalled leader may never respond.
      const signal = leaderSignal();
      for (const url of client.inOrder(urls)) {
        const request = { ...question, url, method: "POST", headers, timeoutMs: leftMs } as const;
        // There may be another leader by now, or another service at its URL.
        const answer = await client
          .ask({ ...request, signal })
          .then(read)
          .catch(() => undefined);
        if (answer !== undefined) return answer;
      }
      await new Promise((resolve) => {
        setTimeout(resolve, RETRY_MS);
      });
    }
  }
}

function isLeaseNotFound({ status, body }: PeerAnswer): boolean {
  return status === 404 && body.toString().trim() === "lease not found";
}
