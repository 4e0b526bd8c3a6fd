// SPDX-License-Identifier: Apache-2.0

import { invariant } from "../../base/invariant.ts";
import {
  type HardState,
  type MemoryStorage,
  type Message,
  MessageType,
  NONE,
  type Ready,
} from "../raft/index.ts";

/** The positions of a replica, between two of its steps. */
export interface Positions {
  readonly status: { readonly commit: number };
  readonly appliedIndex: number;
  readonly storedIndex: number;
  readonly hasEarlyApply: boolean;
  readonly snapshotPosition: { readonly index: number };
}

/** What `index.ts` promises about the order of storing, responding and applying. Only test builds check it. */
export class ReplicaInvariants {
  readonly #replica: Positions;
  readonly #storage: MemoryStorage;
  #hardState: HardState;
  #appliedIndex = 0;

  constructor(replica: Positions, storage: MemoryStorage) {
    this.#replica = replica;
    this.#storage = storage;
    this.#hardState = storage.initialState().hardState;
  }

  onReady({ hardState, messages }: Ready): void {
    if (hardState !== undefined) this.#onHardState(hardState);
    for (const message of messages) {
      invariant(!this.#promisesStorage(message), "a vote or an acknowledgement waits for the WAL");
    }
  }

  onAdvanced(): void {
    const { appliedIndex, storedIndex, status, snapshotPosition } = this.#replica;
    invariant(appliedIndex >= this.#appliedIndex, "the applied index never falls");
    invariant(appliedIndex <= status.commit, "only committed entries are applied");
    invariant(
      storedIndex <= this.#storage.lastIndex(),
      "the WAL has the entries up to the stored index",
    );
    invariant(snapshotPosition.index >= appliedIndex, "the consistent index moves with each entry");
    this.#appliedIndex = appliedIndex;
  }

  #onHardState(next: HardState): void {
    const { term, vote, commit } = this.#hardState;
    invariant(next.term >= term && next.commit >= commit, "term and commit index never fall");
    invariant(next.term > term || vote === NONE || next.vote === vote, "a vote lasts for its term");
    this.#hardState = next;
  }

  /** With early apply, a response to an append can be a receipt, which promises nothing. */
  #promisesStorage({ type, reject }: Message): boolean {
    if (reject) return false;
    return (
      type === MessageType.MsgVoteResp ||
      (type === MessageType.MsgAppResp && !this.#replica.hasEarlyApply)
    );
  }
}
