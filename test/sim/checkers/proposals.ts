// SPDX-License-Identifier: Apache-2.0

import {
  type BasicStatus,
  type Entry,
  EntryType,
  type Message,
  NONE,
} from "../../../src/core/raft/index.ts";
import type { Coverage } from "../coverage.ts";
import { expectThat } from "../failure.ts";

/** A client's request at one run of a member. */
export interface SimRequest {
  /** Whether its caller has an answer, has left or has waited for the request timeout, or a later one was applied. */
  readonly isOver: () => boolean;
}

interface Known extends SimRequest {
  /** Requests are numbered in the order of their arrival. */
  readonly number: number;
  attempts: number;
}

/** The bytes of a request include its ID. */
const keyOf = (data: Uint8Array): string => Buffer.from(data).toString("latin1");

/** Checks the invariants of repeated writes. */
export class ProposalChecker {
  readonly #coverage: Coverage;
  readonly #requests = new Map<string, Known>();
  /** The last request that each run of a member has passed to raft. */
  readonly #last = new WeakMap<object, { readonly term: number; readonly number: number }>();
  /** The entry of each committed request, or what its caller was told. */
  readonly #decisions = new Map<string, string>();

  constructor(coverage: Coverage) {
    this.#coverage = coverage;
  }

  onRequest(data: Uint8Array, request: SimRequest): void {
    this.#requests.set(keyOf(data), { ...request, number: this.#requests.size, attempts: 0 });
  }

  /** The run `raft` of a member passes requests to raft, for this term only. */
  onAttempt(raft: object, term: number, datas: readonly Uint8Array[]): void {
    for (const data of datas) {
      const request = this.#requests.get(keyOf(data));
      if (request === undefined) continue;
      const { number } = request;
      const last = this.#last.get(raft);
      expectThat(
        last?.term !== term || last.number < number,
        "writes keep their order",
        () => `request ${number} is proposed after ${last?.number} in term ${term}`,
      );
      this.#last.set(raft, { term, number });
      if (request.attempts++ === 0) continue;
      this.#coverage.saw("a lost write was repeated");
      expectThat(
        !request.isOver(),
        "only awaited writes are repeated",
        () => `request ${number} is repeated in term ${term}`,
      );
    }
  }

  /** A proposal reaches a member. */
  onReceived({ id, term, leader }: BasicStatus, proposal: Message): void {
    if (proposal.term === 0) return;
    if (proposal.term < term) this.#coverage.saw("a proposal arrived after its term");
    if (proposal.term < term && leader === id)
      this.#coverage.saw("a proposal arrived after its addressee was elected again");
    expectThat(
      proposal.term !== term || leader === NONE || leader === id,
      "no member breaks",
      () => `a proposal of term ${term} has to be forwarded, on which etcd panics`,
    );
  }

  onCommitted({ type, index, data }: Entry): void {
    if (type === EntryType.normal && data.length > 0) this.#decide(data, `entry ${index}`);
  }

  /** The caller was told that the request has no effect. */
  onDropped(data: Uint8Array): void {
    this.#decide(data, "dropped");
  }

  #decide(data: Uint8Array, decision: string): void {
    const key = keyOf(data);
    const earlier = this.#decisions.get(key);
    expectThat(
      earlier === undefined,
      "a request is decided once",
      () => `a request is ${earlier} and ${decision}`,
    );
    this.#decisions.set(key, decision);
  }
}
