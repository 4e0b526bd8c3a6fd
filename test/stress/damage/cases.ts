// SPDX-License-Identifier: Apache-2.0

import { cpSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { errorText } from "../../../src/base/error-text.ts";
import { dataPaths, markRunning } from "../../../src/member/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import { Violation } from "../chaos/violation.ts";
import { Clients } from "./clients.ts";
import {
  type DamageKind,
  damageFile,
  damageKinds,
  type FileKind,
  fileKinds,
  newestSnapshot,
} from "./files.ts";
import { hasEnded, type Program, SupervisedMember } from "./supervised-member.ts";

/** The prefix is over its limit, so that each compaction causes a scan of all rows. */
export const BACKGROUND_READERS = [
  "--space-monitor",
  "--prefix-quotas=prefix=key bytes=1KiB",
  "--quota-mode=log",
];
const FLAGS = [
  "--rejoin",
  "--heartbeat-interval=300",
  "--election-timeout=1500",
  "--scrub-interval=20s",
  // A member that has rejoined gets a snapshot, and cannot rebuild its store from its WAL.
  "--snapshot-count=20",
  "--snapshot-catchup-entries=10",
  ...BACKGROUND_READERS,
];
const FILE_SHARES: readonly FileKind[] = [
  ...fileKinds,
  "store",
  "store",
  "store",
  "store",
  "WAL",
  "WAL",
];
/** A killed member needs a new process, which costs as much as several other cases. */
const KILLED_PERCENT = 5;
/** Members limit their rejoins by the wall clock, so each case is this much later. */
const CASE_CLOCK_MS = 9 * 3600 * 1000;
const REPAIR_MS_MAX = 90_000;
const REJOIN_LIMIT = /the store stays corrupt.*it rejoins when/;
const RESTARTS_MAX = 4;
const PAUSE_MS = 200;
/** Writes continue during a repair, but cost CPU time that the repair needs. */
const WRITE_ROUNDS = 8;

export interface DamageCase {
  readonly number: number;
  readonly member: number;
  readonly file: FileKind;
  readonly kind: DamageKind;
  readonly moment: "running" | "stopped" | "killed";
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
    moment: random.chance(KILLED_PERCENT) ? "killed" : random.pick(["running", "stopped"]),
    random,
  };
}

/** The first line of these in the member's log says what found the corruption. */
const DETECTORS: readonly (readonly [RegExp, string])[] = [
  [/cannot continue.*"wal: /, "the scrubber of the WAL"],
  [/found corruption in the store/, "a read or the scrubber of the store"],
  [/a meta page of the store is corrupt/, "the check of the meta pages"],
  [/cannot continue.* is corrupt/, "the running member"],
  [/^ended by SIG(?!KILL|TERM)/, "a crash, then the check of the store"],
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
  readonly #cluster: TestCluster;
  readonly #program: Program;
  #cases = 0;

  private constructor(cluster: TestCluster, program: Program, seed: number) {
    this.#cluster = cluster;
    this.#program = program;
    this.clients = new Clients(cluster, new SeededRandom(seed));
  }

  static async start(program: Program, directory: string, seed: number) {
    const commands = [program.command, program.command, program.command];
    const cluster = await TestCluster.start(commands, directory, { args: FLAGS });
    return new DamagedCluster(cluster, program, seed);
  }

  /** Throws if a response is wrong, or the cluster does not become healthy. */
  async run({ member: at, file, kind, moment, random }: DamageCase): Promise<Outcome> {
    const { clients } = this;
    const { dataDir, process } = this.#cluster.member(at);
    if (this.#cases++ === 0) await clients.fill();
    await clients.compact(at);
    // An earlier case may have cost the member its only snapshot file.
    do await clients.write(at);
    while (file === "snapshot" && newestSnapshot(dataDir) === undefined);
    if (this.#cluster.processes.some(hasEnded)) {
      throw new Violation(`a member exited after its case\n${this.#logs}`);
    }
    if (file === "store") await this.#untilChecksummed(at);
    const member = new SupervisedMember(this.#cluster, at, this.#program);
    let damage = "";
    const inflict = async (): Promise<void> => {
      if (moment === "running") await process?.pause();
      else await member.stop(moment === "stopped" ? "SIGTERM" : "SIGKILL");
      damage = damageFile(dataDir, file, kind, random);
      process?.resume();
    };
    try {
      await Promise.all([clients.write(at + 1), delay(random.intBelow(5)).then(inflict)]);
      await this.#supervise(member, at);
      const isUnread =
        moment === "running" || (moment === "stopped" && file !== "WAL" && file !== "snapshot");
      if (isUnread && outcomeIn(member.log).repair === undefined) {
        // A start after a crash reads everything, so that no corruption is left for the next case.
        await member.stop("SIGTERM");
        markRunning(new NodeDisk(), dataPaths(dataDir, undefined));
        await this.#supervise(member, at);
      }
      if (member.log.includes("but it has confirmed entry")) {
        throw new Violation("the member ran without entries that it had acknowledged");
      }
      const outcome = outcomeIn(member.log);
      if (outcome.repair !== undefined && (file === "checksums" || file === "snapshot")) {
        throw new Violation("the member gave up an intact store");
      }
      return outcome;
    } catch (cause) {
      throw new Error(`${errorText(cause)}\n${damage}\n${member.log}`, { cause });
    }
  }

  /** A member computes its checksums again after a case has damaged them. */
  async #untilChecksummed(at: number): Promise<void> {
    const read = () => readMetric(this.#cluster.endpoints[at], "etcdx_store_checksums_complete");
    await this.#cluster.until("complete checksums", async () => (await read()) || undefined);
  }

  get #logs(): string {
    return this.#cluster.processes.map(({ log }) => log.slice(-2000)).join("---\n");
  }

  /** Restarts the member whenever it is down, until it has served every read and all members vote. */
  async #supervise(member: SupervisedMember, at: number): Promise<void> {
    const deadline = Date.now() + REPAIR_MS_MAX;
    let starts = 0;
    for (let round = 0; Date.now() < deadline; round++) {
      // The member waits for its limit of rejoins, and only a start sets its clock ahead.
      if (starts === 0 && REJOIN_LIMIT.test(member.log)) await member.stop("SIGTERM");
      if (member.isDown) {
        if (starts++ > RESTARTS_MAX) throw new Violation("the member keeps exiting");
        await member.start(this.#cases * CASE_CLOCK_MS);
      }
      const isServed = await this.clients.readAll(at);
      if (isServed || round % WRITE_ROUNDS === 0) await this.clients.write(isServed ? at : at + 1);
      if (isServed && (await this.#allVote()) && !member.isDown) return;
      if (!member.isDown) await delay(PAUSE_MS);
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
