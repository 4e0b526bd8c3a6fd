// SPDX-License-Identifier: Apache-2.0

import { invariant } from "../../src/base/invariant.ts";
import type { Entry, Message } from "../../src/core/raft/index.ts";
import { type AppendEffect, type Effect, Replica } from "../../src/core/replica/index.ts";
import type { ReplicaOptions } from "../../src/core/replica/replica.ts";
import type { ReadWaiter, WaitingProposal } from "../../src/server/replica/replica-handle.ts";
import { checkReceipts } from "./checkers/early-apply.ts";
import type { SimMachine } from "./contracts.ts";
import { expectThat } from "./failure.ts";

/** A replica that reports its effects and durable appends to the judge. */
export class WatchedReplica extends Replica<WaitingProposal, ReadWaiter> {
  readonly #machine: SimMachine;
  readonly #life: number;
  /** Appends that are not durable yet. */
  readonly #appends: AppendEffect[] = [];
  /** Whether it could apply entries early after the last turn. */
  #hasRoom = false;

  constructor(machine: SimMachine, options: ReplicaOptions<ReadWaiter>) {
    super(options);
    this.#machine = machine;
    this.#life = machine.life;
  }

  get isAppending(): boolean {
    return this.#appends.length > 0;
  }

  override advance(): Effect<WaitingProposal, ReadWaiter>[] {
    const effects = super.advance();
    for (const effect of effects) this.#show(effect);
    // The loop calls again only after new input, or if the replica says that it has work.
    const late = this.hasWork ? [] : super.advance();
    expectThat(late.length === 0, "due work is done", () => `${late[0]?.kind} came a turn late`);
    const { member, world } = this.#machine;
    this.#hasRoom = this.hasEarlyApply && this.walBacklog.bytes < this.walBacklog.bytesMax;
    if (this.hasEarlyApply && !this.#hasRoom) world.coverage.saw("a WAL backlog reached its limit");
    if (effects.length > 0 && member !== undefined) world.judge.noteCommit(member);
    return effects;
  }

  override stop(): Effect<WaitingProposal, ReadWaiter>[] {
    // A second crash, while the member reports its failure, would reach no guard.
    const { crashIn } = this.#machine;
    if (crashIn !== undefined) crashIn.steps = Number.POSITIVE_INFINITY;
    return super.stop();
  }

  #show(effect: Effect<WaitingProposal, ReadWaiter>): void {
    const { judge, coverage } = this.#machine.world;
    if (effect.kind === "append") {
      this.#appends.push(effect);
      judge.onAppend(this.#machine, effect);
    } else if (effect.kind === "members") judge.onConfiguration(effect.index, effect.confState);
    else if (effect.kind === "send") checkReceipts(this.#machine, effect.messages, this.#hasRoom);
    else if (effect.kind === "unread") coverage.saw("a read timed out");
    else if (effect.kind === "refusedMessage") judge.onRefused(this.#machine, effect.refusal);
  }

  /** Called by the log, during a turn or in the background. */
  override persisted(entries: readonly Entry[], responses: readonly Message[]): void {
    const machine = this.#machine;
    machine.guard(() => {
      if (machine.life !== this.#life) return;
      machine.step();
      const append = this.#appends.shift();
      invariant(append?.entries === entries, "appends end in their order");
      machine.world.judge.onPersisted(machine, append);
      super.persisted(entries, responses);
    });
  }
}
