// SPDX-License-Identifier: Apache-2.0

import { type Message, type MessageType, NONE } from "../raft/index.ts";
import { EVIDENCE_MESSAGES } from "./limits.ts";

/**
 * Counts the messages that show that this member must stop. That takes several in a row, by one voter in
 * one term: a single message may be false, and a peer must not end the process.
 */
export class RepeatedEvidence {
  readonly #type: MessageType;
  #from = NONE;
  #term = 0;
  #count = 0;

  /** @param type an accepted message of this type refutes the earlier ones */
  constructor(type: MessageType) {
    this.#type = type;
  }

  /** Takes one such message, and returns whether the matter is certain now. */
  isCertain({ from, term }: Message): boolean {
    if (from !== this.#from || term !== this.#term) this.#count = 0;
    this.#from = from;
    this.#term = term;
    return ++this.#count === EVIDENCE_MESSAGES;
  }

  accepted({ type }: Message): void {
    if (type === this.#type) this.#count = 0;
  }
}
