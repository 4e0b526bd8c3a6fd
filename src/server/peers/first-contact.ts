// SPDX-License-Identifier: Apache-2.0
//
// Without `--rejoin`, an empty member bootstraps if no peer responds, as in etcd. That silence does not show
// that the member has never run. If it has lost its disk, its vote could elect a leader that lacks a write
// which the member had acknowledged. So it sends no Raft message until a peer has said whether it knows the
// member as started. That delays no first start, which needs a peer anyway.

import { isStarted } from "../../core/membership/index.ts";
import type { Message } from "../../core/raft/index.ts";
import type { Identity } from "../../member/index.ts";
import type { RemoteCluster } from "./remote-cluster.ts";

/** Beyond this, the oldest messages are dropped, as by a lost connection. */
const HELD_MESSAGES_MAX = 64;

export interface FirstContactOptions {
  readonly identity: Identity;
  /** Undefined if that member does not respond. */
  readonly clusterAt: (id: bigint) => Promise<RemoteCluster | undefined>;
  readonly send: (messages: readonly Message[]) => void;
  /** Called before the first message is sent. */
  readonly confirmed: () => void;
  /** The member has run before. It sends nothing any more. */
  readonly refuted: () => void;
  readonly failed: (error: Error) => void;
}

export class FirstContact {
  readonly #options: FirstContactOptions;
  readonly #asked = new Set<bigint>();
  #state: "asking" | "confirmed" | "stopped" = "asking";
  #held: readonly Message[] = [];

  constructor(options: FirstContactOptions) {
    this.#options = options;
  }

  /** Raft repeats its campaigns, so each message is also the retry of the question to its addressee. */
  send(messages: readonly Message[]): void {
    if (this.#state === "confirmed") this.#options.send(messages);
    if (this.#state !== "asking") return;
    this.#held = [...this.#held, ...messages].slice(-HELD_MESSAGES_MAX);
    for (const { to } of messages) {
      if (this.#asked.has(to)) continue;
      this.#asked.add(to);
      this.#ask(to).catch(this.#options.failed);
    }
  }

  stop(): void {
    this.#state = "stopped";
  }

  async #ask(peer: bigint): Promise<void> {
    const { identity, clusterAt, send, confirmed, refuted } = this.#options;
    const cluster = await clusterAt(peer);
    this.#asked.delete(peer);
    if (this.#state !== "asking" || cluster?.clusterId !== identity.clusterId) return;
    // A peer that has not applied its WAL yet lists nobody.
    if (!cluster.members.some(({ id }) => id === peer)) return;
    const own = cluster.members.find(({ id }) => id === identity.memberId);
    if (own !== undefined && isStarted(own)) {
      this.stop();
      refuted();
      return;
    }
    confirmed();
    this.#state = "confirmed";
    send(this.#held);
    this.#held = [];
  }
}
