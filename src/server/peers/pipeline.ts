// SPDX-License-Identifier: Apache-2.0

import { type PeerIdentity, postHeaders } from "./headers.ts";
import type { PeerClient } from "./peer-request.ts";
import type { PeerStatus } from "./peer-status.ts";
import { PeerRefusedError } from "./unreached-reason.ts";

/** Messages in flight, and messages that wait; more are dropped. */
const POSTS_MAX = 4;
const WAITING_MAX = 64;

export interface PostsOptions {
  readonly client: PeerClient;
  readonly own: PeerIdentity;
  readonly urls: () => readonly string[];
  readonly status: PeerStatus;
  readonly failed: () => void;
  readonly removed: () => void;
}

/** Sends messages in one request each, to a peer that has not dialled for their stream. */
export class Pipeline {
  readonly #options: PostsOptions;
  readonly #waiting: Uint8Array[] = [];
  readonly #stop = new AbortController();
  #underWay = 0;
  #tries = 0;

  constructor(options: PostsOptions) {
    this.#options = options;
  }

  /** Whether the message was accepted. */
  send(message: Uint8Array): boolean {
    if (this.#underWay >= POSTS_MAX) {
      if (this.#waiting.length >= WAITING_MAX) return false;
      this.#waiting.push(message);
      return true;
    }
    this.#underWay++;
    void this.#post(message).finally(() => {
      this.#underWay--;
      const next = this.#waiting.shift();
      if (next !== undefined) this.send(next);
    });
    return true;
  }

  stop(): void {
    this.#waiting.length = 0;
    this.#stop.abort();
  }

  async #post(body: Uint8Array): Promise<void> {
    const { client, own, urls, status, failed, removed } = this.#options;
    const known = urls();
    // An open stream shows which URL works.
    const url = status.hasOpenStream ? client.inOrder(known)[0] : known[this.#tries % known.length];
    if (url === undefined) return;
    try {
      const answer = await client.ask({
        url,
        path: "/raft",
        method: "POST",
        headers: postHeaders(own),
        body,
        timeoutMs: client.readTimeoutMs,
        signal: this.#stop.signal,
      });
      if (answer.status === 204) return status.activate();
      if (answer.status === 403) removed();
      throw new PeerRefusedError(answer.status, answer.body.toString());
    } catch (error) {
      if (this.#stop.signal.aborted) return;
      this.#tries++;
      status.attemptFailed("post", error);
      failed();
    }
  }
}
