// SPDX-License-Identifier: Apache-2.0

import type { MessageRefusal } from "../../src/core/replica/peer-messages.ts";
import type { SimMachine } from "./contracts.ts";
import { Judge } from "./judge.ts";

/** For members to whom a test lies, or that get more than the checks allow. */
export class SilentJudge extends Judge {
  /** Why messages were refused. */
  readonly refusals: MessageRefusal[] = [];

  override onRefused(_machine: SimMachine, refusal: MessageRefusal): void {
    this.refusals.push(refusal);
  }

  override onStart(): void {}
  override onAppend(): void {}
  override onPersisted(): void {}
  override onStoreWrite(): void {}
  override onEvents(): void {}
  override onSent(): void {}
  override onReceived(): void {}
  override onTurn(): void {}
  override onInstalled(): void {}
  override noteCommit(): void {}
}
