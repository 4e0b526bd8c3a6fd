// SPDX-License-Identifier: Apache-2.0

import type { RaftConfig } from "../../src/core/raft/config.ts";
import { RawNode } from "../../src/core/raft/index.ts";
import type { SimMachine } from "./contracts.ts";

/** A Raft node that reports its attempts and early elections. */
export class WatchedRaft extends RawNode {
  readonly #machine: SimMachine;

  constructor(machine: SimMachine, config: RaftConfig) {
    super(config);
    this.#machine = machine;
  }

  override proposeInTerm(datas: readonly Uint8Array[]): ReturnType<RawNode["proposeInTerm"]> {
    this.#machine.world.judge.proposals.onAttempt(this, this.basicStatus().term, datas);
    return super.proposeInTerm(datas);
  }

  override reportGone(id: bigint): boolean {
    const { world } = this.#machine;
    const isForgotten = super.reportGone(id);
    if (!isForgotten) return false;
    const isUp = world.machineOf(id)?.isUp === true;
    world.coverage.saw(isUp ? "a leader was suspected wrongly" : "an early election began");
    return true;
  }
}
