// SPDX-License-Identifier: Apache-2.0
//
// etcd sends a failed Raft snapshot again at the next heartbeat response. So an observer that a snapshot
// has not helped sends nothing for a while. The length of `member/observer-snapshots` is the number of
// attempts since it was last up to date, which survives a crash and needs no space on a full disk.

import { rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { durationText } from "../../../base/duration-text.ts";
import { FILE_MODE } from "../../../base/file-modes.ts";
import { SNAPSHOT_MS_MAX, snapshotPauseMs } from "../../../core/observer/index.ts";
import type { Message, Snapshot } from "../../../core/raft/index.ts";
import type { ArrivingState } from "../../bootstrap/index.ts";
import type { SnapshotReceiver } from "../../peers/index.ts";
import type { MemberBase } from "../base.ts";

const CALLER = "observer/snapshot-pacing.ts";

export const isVoter = ({ member: { loop } }: MemberBase): boolean =>
  loop.confState.voters.includes(loop.memberId);

export class SnapshotPacing {
  /** The bytes that have arrived of the latest snapshot. */
  receivedBytes = 0;
  /** Gets the sender's v2 store of each snapshot that was received, before Raft installs it. */
  onV2Store: (data: Uint8Array) => void = () => {};
  readonly #base: MemberBase;
  readonly #receiver: SnapshotReceiver;
  readonly #path: string;
  #attempts: number;
  /** Monotonic times. */
  #nextAttemptMs = 0;
  #silentUntilMs = 0;

  constructor(base: MemberBase, receiver: SnapshotReceiver) {
    this.#base = base;
    this.#receiver = receiver;
    this.#path = join(base.paths.member, "observer-snapshots");
    this.#attempts = base.disk.stat(this.#path)?.size ?? 0;
    this.#beginPause();
    if (this.#attempts > 0) this.#fallSilent();
  }

  /** Whether Raft's messages must be dropped. A promoted observer may be needed for the quorum. */
  get isSilent(): boolean {
    return this.#base.clock.monotonicMs() < this.#silentUntilMs && !isVoter(this.#base);
  }

  async receive(message: Message, state: ArrivingState): Promise<Snapshot> {
    if (isVoter(this.#base) || this.#receiver.isReceiving)
      return this.#receiver.receive(message, state);
    try {
      if (this.#base.clock.monotonicMs() < this.#nextAttemptMs)
        throw new Error("the observer takes no snapshot so soon after the last one");
      return await this.#attempt(message, state).finally(() => this.#beginPause());
    } catch (error) {
      this.#fallSilent();
      throw error;
    }
  }

  /** The observer is up to date. */
  async reset(): Promise<void> {
    if (this.#attempts === 0 || this.#receiver.isReceiving) return;
    this.#attempts = 0;
    await rm(this.#path, { force: true });
  }

  async #attempt(message: Message, state: ArrivingState): Promise<Snapshot> {
    this.#attempts++;
    // While a frozen disk delays this, the peer port closes the idle connection, which frees the leader.
    await writeFile(this.#path, "", { flag: "a", mode: FILE_MODE });
    await truncate(this.#path, this.#attempts);
    const bytes = this.#limited(state.bytes);
    const saved = await this.#receiver.receive(message, { ...state, bytes, writesAsync: true });
    if (message.snapshot !== undefined) this.onV2Store(message.snapshot.data);
    return saved;
  }

  async *#limited(arriving: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const { clock } = this.#base;
    const endMs = clock.monotonicMs() + SNAPSHOT_MS_MAX;
    this.receivedBytes = 0;
    for await (const bytes of arriving) {
      if (clock.monotonicMs() > endMs) {
        const limit = durationText(SNAPSHOT_MS_MAX);
        throw new Error(`it takes longer than ${limit}: give the observer a faster link or disk`);
      }
      this.receivedBytes += bytes.length;
      yield bytes;
    }
  }

  #beginPause(): void {
    this.#nextAttemptMs = this.#base.clock.monotonicMs() + snapshotPauseMs(this.#attempts);
  }

  #fallSilent(): void {
    const { clock, logger } = this.#base;
    this.#silentUntilMs = this.#nextAttemptMs;
    logger.log("warn", CALLER, "the observer pauses before it takes another Raft snapshot", {
      pause: durationText(1000 * Math.ceil((this.#silentUntilMs - clock.monotonicMs()) / 1000)),
      "next-step": `to end the pause once the cause is gone, delete ${this.#path} and restart`,
    });
  }
}
