// SPDX-License-Identifier: Apache-2.0
// No acknowledged write may ever be lost: clients write, the server is killed and restarted, and
// the store is checked. After SIGKILL the kernel's cache survives, so this covers crashes of the
// process; power failures are simulated elsewhere.

import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import { asShipped, type ServerCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import type { RevisionView, StoreView } from "./changes.ts";
import { checkHistory } from "./history.ts";
import type { Attempt } from "./operations.ts";
import { readStore } from "./store-view.ts";
import { ReconnectingWatcher } from "./watchers.ts";
import { type Burst, LedgerState, writeUntilKilled } from "./writers.ts";

export interface LedgerOptions {
  readonly command: ServerCommand;
  readonly rounds: number;
  readonly seed: number;
  /** The maximum of acknowledgements before a kill; the minimum is one. */
  readonly acknowledgementsMax?: number;
  readonly onRound?: (round: LedgerRound) => void;
}

export interface LedgerRound {
  readonly round: number;
  readonly acknowledged: number;
  /** Requests without an answer, which may have taken effect or not. */
  readonly unanswered: number;
  readonly revision: number;
  /** Existing leases, and events received by the watchers, at the end of the round. */
  readonly leases: number;
  readonly events: number;
  readonly violations: readonly string[];
}

const acknowledgementsMaxDefault = 1500;
/** Each round rereads one in this many of the revisions that earlier rounds have checked. */
const recheckStep = 7;
/**
 * After this percentage of the kills the check waits until short leases have expired; otherwise
 * they expire under load.
 */
const percentSettled = 30;

/** Runs the rounds on one data directory; stops at the first one with violations. */
export async function runLedger(options: LedgerOptions): Promise<readonly LedgerRound[]> {
  const rounds: LedgerRound[] = [];
  const ledger = await Ledger.open(options);
  try {
    for (let round = 1; round <= options.rounds; round += 1) {
      const result = await ledger.round(round);
      rounds.push(result);
      options.onRound?.(result);
      if (result.violations.length > 0) break;
    }
    return rounds;
  } finally {
    await ledger.close();
  }
}

class Ledger {
  readonly #options: LedgerOptions;
  readonly #random: SeededRandom;
  readonly #state = new LedgerState();
  readonly #attempts: Attempt[] = [];
  readonly #watchers = [
    new ReconnectingWatcher({
      name: "the watcher of everything",
      key: "ledger/",
      rangeEnd: "ledger0",
      hangUpAfter: undefined,
    }),
    new ReconnectingWatcher({
      name: "the watcher that hangs up",
      key: "ledger/1",
      rangeEnd: "ledger/3",
      hangUpAfter: 50,
    }),
    new ReconnectingWatcher({
      name: "the watcher of one key",
      key: "ledger/7",
      rangeEnd: "",
      hangUpAfter: undefined,
    }),
  ];
  /** Owns the data directory. */
  readonly #first: ServerProcess;
  #server: ServerProcess;
  #known: ReadonlyMap<number, RevisionView> = new Map();

  private constructor(options: LedgerOptions, server: ServerProcess) {
    this.#options = options;
    this.#random = new SeededRandom(options.seed);
    this.#first = server;
    this.#server = server;
    this.#connect();
  }

  static async open(options: LedgerOptions): Promise<Ledger> {
    return new Ledger(options, await ServerProcess.start(options.command));
  }

  async round(round: number): Promise<LedgerRound> {
    const written = await this.#writeAndKill(round);
    this.#attempts.push(...written);
    const { dataDir, ports } = this.#first;
    // The next round: every other one has the configuration that we ship.
    const { command } = this.#options;
    const next = round % 2 === 1 ? asShipped(command) : command;
    this.#server = await ServerProcess.start(next, { dataDir, ports });
    this.#connect();
    const store = await this.#read(round === this.#options.rounds);
    for (const watcher of this.#watchers) await watcher.caughtUp(store.currentRevision);
    const unanswered = written.filter(({ outcome }) => outcome === "unanswered").length;
    const refused = written.filter(({ outcome }) => outcome === "refused").length;
    return {
      round,
      acknowledged: written.length - unanswered - refused,
      unanswered,
      revision: store.currentRevision,
      leases: store.leases.length,
      events: this.#watchers.reduce((sum, { events }) => sum + events.length, 0),
      violations: checkHistory(this.#attempts, store, this.#watchers),
    };
  }

  async close(): Promise<void> {
    for (const watcher of this.#watchers) watcher.close();
    await this.#server.kill("SIGKILL");
    await this.#first.dispose();
  }

  #connect(): void {
    for (const watcher of this.#watchers) watcher.connect(this.#server.endpoint);
  }

  async #read(isLast: boolean): Promise<StoreView> {
    const client = new GrpcClient(this.#server.endpoint);
    try {
      const store = await readStore(client, {
        known: this.#known,
        recheckStep: isLast ? 1 : recheckStep,
        isSettled: isLast || this.#random.chance(percentSettled),
      });
      this.#known = store.revisions;
      return store;
    } finally {
      client.close();
    }
  }

  async #writeAndKill(round: number): Promise<Attempt[]> {
    const max = this.#options.acknowledgementsMax ?? acknowledgementsMaxDefault;
    let killed: Promise<unknown> | undefined;
    const burst: Burst = {
      endpoint: this.#server.endpoint,
      label: `r${round}`,
      state: this.#state,
      random: this.#random,
      killAfter: 1 + this.#random.intBelow(max),
      kill: () => {
        killed = this.#server.kill("SIGKILL");
      },
    };
    const attempts = await writeUntilKilled(burst);
    await killed;
    return attempts;
  }
}
