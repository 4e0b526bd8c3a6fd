// SPDX-License-Identifier: Apache-2.0

import { cpSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { TestCluster } from "../../support/harness/cluster.ts";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import type { ServerCommand } from "../../support/harness/server-command.ts";
import { Violation } from "../chaos/violation.ts";
import { Clients } from "./clients.ts";
import { type DamageKind, damageFile, damageKinds, type FileKind } from "./files.ts";

const FLAGS = [
  "--rejoin",
  "--heartbeat-interval=100",
  "--election-timeout=500",
  // The WAL soon lacks its first entry, and a new member needs a snapshot.
  "--snapshot-count=20",
  "--snapshot-catchup-entries=10",
];
const FILE_SHARES: readonly FileKind[] = ["store", "store", "store", "WAL", "WAL", "snapshot"];
const MOMENTS = ["running", "running", "stopped", "killed"] as const;
/** Members limit their rejoins by the wall clock, so each case is this much later. */
const CASE_CLOCK_MS = 9 * 3600 * 1000;
const REPAIR_MS_MAX = 90_000;
const RESTARTS_MAX = 4;
const PAUSE_MS = 300;

export interface DamageCase {
  readonly number: number;
  readonly member: number;
  readonly file: FileKind;
  readonly kind: DamageKind;
  readonly moment: (typeof MOMENTS)[number];
  readonly random: SeededRandom;
}

export function planCase(seed: number, number: number): DamageCase {
  const random = new SeededRandom(new SeededRandom(seed).intBelow(2 ** 32) + number);
  const [member, file] = [random.intBelow(3), random.pick(FILE_SHARES)];
  return {
    number,
    member,
    file,
    kind: random.pick(damageKinds),
    moment: random.pick(MOMENTS),
    random,
  };
}

/** The first line of these in the member's log says what found the corruption. */
const DETECTORS: readonly (readonly [RegExp, string])[] = [
  [/cannot continue.*"wal: /, "the scrubber of the WAL"],
  [/cannot continue.* is corrupt/, "the running member"],
  [/^ended by SIG/, "a crash, then the check of the store"],
  [/it was synced up to/, "the synced end of the WAL"],
  [/data is corrupt.*(wal: |the WAL in)/, "the check of the WAL at a start"],
  [/is corrupt/, "the check of the store at a start"],
  [/renamed an unreadable snapshot/, "the checksum of the snapshot file"],
  [/truncated an incomplete record/, "the repair of a torn, unsynced record"],
];
const REPAIRS: readonly (readonly [RegExp, string])[] = [
  [/moved the old data aside/, "rejoined"],
  [/rebuil/, "rebuilt locally"],
];

export interface Outcome {
  /** Undefined if the damage was harmless: no response and no check depended on those bytes. */
  readonly detector: string | undefined;
  readonly repair: string | undefined;
}

function outcomeIn(log: string): Outcome {
  const lines = log.split("\n");
  const [detector] = lines.flatMap(
    (line) => DETECTORS.find(([text]) => text.test(line))?.[1] ?? [],
  );
  return { detector, repair: REPAIRS.find(([text]) => text.test(log))?.[1] };
}

/** Three members that go through one case after the other. */
export class DamagedCluster {
  readonly clients: Clients;
  /** What was done in the current case, and what the member's processes have logged in it. */
  log = "";
  readonly #cluster: TestCluster;
  readonly #command: ServerCommand;
  #cases = 0;

  private constructor(cluster: TestCluster, command: ServerCommand, seed: number) {
    this.#cluster = cluster;
    this.#command = command;
    this.clients = new Clients(cluster, new SeededRandom(seed));
  }

  static async start(command: ServerCommand, directory: string, seed: number) {
    const cluster = await TestCluster.start([command, command, command], directory, {
      args: FLAGS,
    });
    return new DamagedCluster(cluster, command, seed);
  }

  /** Throws if a response is wrong, or the cluster does not become healthy. */
  async run({ member: at, file, kind, moment, random }: DamageCase): Promise<Outcome> {
    const { clients } = this;
    const member = this.#cluster.member(at);
    this.log = "";
    if (this.#cases++ === 0) await clients.fill();
    await clients.compact(at);
    await clients.write(at);
    member.process?.clearLog();
    const damage = async (): Promise<void> => {
      if (moment === "running") await member.process?.pause();
      else await this.#end(at, moment === "stopped" ? "SIGTERM" : "SIGKILL");
      this.log += `${damageFile(member.dataDir, file, kind, random)}\n`;
      member.process?.resume();
    };
    await Promise.all([clients.write(at + 1), delay(random.intBelow(5)).then(damage)]);
    try {
      await this.#supervise(at);
      // A start after a crash reads everything, so that no corruption is left for the next case.
      const isUnread = moment === "running" || (moment === "stopped" && file === "store");
      if (isUnread && outcomeIn(this.log + member.process?.log).repair === undefined) {
        await this.#end(at, "SIGKILL");
        await this.#supervise(at);
      }
    } finally {
      this.log += member.process?.log ?? "";
    }
    if (this.log.includes("but it has confirmed entry")) {
      throw new Violation("the member took part in Raft without entries that it had acknowledged");
    }
    return outcomeIn(this.log);
  }

  async #end(at: number, signal: NodeJS.Signals): Promise<void> {
    const { process } = this.#cluster.member(at);
    await this.#cluster.kill(at, signal);
    this.log += process?.log ?? "";
  }

  /** Restarts the member whenever it exits, until all members vote and it has served every read. */
  async #supervise(at: number): Promise<void> {
    const member = this.#cluster.member(at);
    const deadline = Date.now() + REPAIR_MS_MAX;
    for (let starts = 0; Date.now() < deadline; await delay(PAUSE_MS)) {
      if (member.process?.hasExited === true) {
        const { code, signal } = await member.process.exited();
        await this.#end(at, "SIGKILL");
        this.log += `ended by ${signal ?? `exit code ${code}`}\n`;
      }
      if (member.process === undefined) {
        if (starts++ > RESTARTS_MAX) throw new Violation("the member keeps exiting");
        member.command = withClockAhead(this.#command, this.#cases * CASE_CLOCK_MS);
        await this.#cluster.begin(at);
      }
      const isServed = await this.clients.readAll(at);
      await this.clients.write(isServed ? at : at + 1);
      if (isServed && (await this.#allVote()) && (await this.clients.readAll(at))) return;
    }
    throw new Violation(`the cluster is not healthy after ${REPAIR_MS_MAX} ms`);
  }

  /** The API shows a new voter as such while it is still a learner; the peer port does not. */
  async #allVote(): Promise<boolean> {
    const lists = this.#cluster.members.map(async ({ peerUrl }) => {
      const response = await fetch(`${peerUrl}/members`, { signal: AbortSignal.timeout(5000) });
      const members = (await response.json()) as { isLearner?: boolean }[];
      return members.length === 3 && members.every(({ isLearner }) => isLearner !== true);
    });
    return (await Promise.all(lists).catch(() => [false])).every(Boolean);
  }

  /** With `kept`, copies the data directory of that member first. */
  async dispose(kept?: { readonly at: number; readonly path: string }): Promise<void> {
    this.clients.close();
    if (kept !== undefined) {
      await this.#cluster.kill(kept.at);
      const filter = (path: string): boolean => !path.endsWith("/lock");
      cpSync(this.#cluster.member(kept.at).dataDir, kept.path, { recursive: true, filter });
    }
    await this.#cluster.dispose();
  }
}

/** Cheaper than the clock of the chaos runs, which each thread would compile and poll. */
function withClockAhead({ name, words }: ServerCommand, aheadMs: number): ServerCommand {
  const script = `const now = Date.now; Date.now = () => now() + ${aheadMs};`;
  return { name, words: words.toSpliced(1, 0, `--import=data:text/javascript,${script}`) };
}
