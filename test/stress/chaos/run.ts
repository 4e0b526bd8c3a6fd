// SPDX-License-Identifier: Apache-2.0

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { within } from "../../../src/client/deadline.ts";
import type { Etcd } from "../../../src/library/client.ts";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import type { ServerCommand } from "../../support/harness/server-command.ts";
import { reportSkipped } from "../../support/harness/skipped.ts";
import { BUCKET_URL, Bucket } from "./bucket.ts";
import { EventLog } from "./event-log.ts";
import { inflict } from "./faults.ts";
import { Forks } from "./forks.ts";
import { Host } from "./host.ts";
import { pulse, shareKeys } from "./keys.ts";
import { holdLeases, LeaseBook } from "./leases.ts";
import { takeLocks } from "./locks.ts";
import { Members } from "./members.ts";
import { type FaultKind, type PlannedFault, planRounds } from "./plan.ts";
import { checkRestores, onlyTimeline } from "./restores.ts";
import { tryDoors } from "./rights.ts";
import type { Stage } from "./stage.ts";
import { Tally } from "./tally.ts";
import { requireEnd, Violation } from "./violation.ts";
import { watchAll } from "./watchers.ts";

export interface ChaosOptions {
  readonly seed: number;
  readonly minutes: number;
  /** One for each member. */
  readonly commands: readonly ServerCommand[];
  readonly kinds: readonly FaultKind[];
  /** Runs our members with the settings of `deploy/etcdx.yml`, and with client threads. */
  readonly isShipped?: boolean;
  /** Our members archive to a shared directory, from which random revisions are restored at the end. */
  readonly hasArchive?: boolean;
  /** They also upload to a bucket, and the run ends with forced clusters and rollbacks. */
  readonly hasBucket?: boolean;
  /** Ends the run early. */
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

const BUCKET_FAULTS = ["hung bucket", "failing bucket", "shared bucket"] as const;
/** Each restore from a bucket downloads all of its segments. */
const RESTORES = { withoutBucket: 50, withBucket: 8 };
const SETTLE_MS_MAX = 30_000;
/** A fault may start each of five members in turn, and a start may take a minute. */
const PHASE_MS_MAX = 6 * 60_000;
const LOOK_PAUSE_MS = 50;
/** A compaction keeps this many revisions for watchers that connect anew. */
const KEPT_REVISIONS = 200;

/** Clients use a cluster while its members have faults, and check what they were promised. */
export async function runChaos(options: ChaosOptions): Promise<Tally> {
  const directory = mkdtempSync(join(tmpdir(), "etcdx-chaos-"));
  const hosts: Host[] = [];
  let archive: Host | undefined;
  let bucket: Bucket | undefined;
  let isKept = false;
  try {
    for (const at of options.commands.keys()) {
      const kinds = options.kinds.filter((kind) => kind !== "full archive disk");
      hosts.push(await Host.open(directory, `n${at + 1}`, kinds));
    }
    if (options.hasArchive) archive = await Host.open(directory, "archive", ["full archive disk"]);
    const impossible = new Map(
      [...hosts, archive].flatMap((host) => [...(host?.impossible ?? [])]),
    );
    for (const kind of options.kinds) {
      if (impossible.has(kind)) reportSkipped(`this machine cannot inject the fault "${kind}"`);
    }
    if (archive === undefined) impossible.set("full archive disk", "it needs --archive");
    if (options.hasBucket) bucket = await Bucket.open(directory);
    else for (const kind of BUCKET_FAULTS) impossible.set(kind, "it needs --bucket");
    for (const [kind, reason] of impossible) options.say(`left out: ${kind}: ${reason}`);
    const kinds = options.kinds.filter((kind) => !impossible.has(kind));
    const members = await Members.start(
      directory,
      hosts,
      options.commands,
      options.isShipped === true,
      archive,
      bucket,
    );
    try {
      const run = new Run(members, { ...options, kinds });
      const tally = await run.run();
      if (archive !== undefined) await checkBackups(members, archive, directory, run.log, options);
      return tally;
    } catch (error) {
      isKept = true;
      // Files of running members vanish during the copy, which must not hide the violation.
      for (const host of [...hosts, archive]) await host?.keep().catch(() => {});
      options.say(`logs and data are in ${directory}`);
      throw error;
    } finally {
      await members.close();
    }
  } finally {
    for (const host of [...hosts, archive]) await host?.close();
    await bucket?.server[Symbol.asyncDispose]();
    if (!isKept) rmSync(directory, { recursive: true });
  }
}

/** Kills the members, and restores from their directory or their bucket. */
async function checkBackups(
  { cluster, hosts, bucket }: Members,
  archive: Host,
  directory: string,
  log: EventLog,
  { seed, say }: ChaosOptions,
): Promise<void> {
  const timeline = onlyTimeline(archive.directory);
  await bucket?.caughtUp(timeline, log.seenByAll);
  for (const at of hosts.keys()) await cluster.kill(at);
  const [random, scratch] = [new SeededRandom(seed), join(directory, "restored")];
  const sources = [
    { from: archive.directory, directory: archive.directory },
    ...(bucket ? [{ from: BUCKET_URL, directory: bucket.server.pathOf(BUCKET_URL) }] : []),
  ];
  const count = bucket ? RESTORES.withBucket : RESTORES.withoutBucket;
  for (const source of sources)
    say(await checkRestores({ ...source, timeline }, count, scratch, log, random));
  if (bucket) say(await new Forks(directory, random).run(cluster.member(0).dataDir, say));
}

class Run {
  readonly #members: Members;
  readonly #options: ChaosOptions;
  readonly #end = new AbortController();
  readonly #leases = new LeaseBook();
  readonly log = new EventLog(({ type, key }) => {
    if (type === "delete") this.#leases.ended(key, performance.now());
  });
  readonly #tally = new Tally();
  readonly #startMs = performance.now();
  readonly #clients: Etcd[] = [];

  constructor(members: Members, options: ChaosOptions) {
    this.#members = members;
    this.#options = options;
  }

  async run(): Promise<Tally> {
    const members = this.#members;
    const stage: Stage = {
      signal: this.#end.signal,
      log: this.log,
      tally: this.#tally,
      random: new SeededRandom(this.#options.seed),
      members: members.hosts.length,
      connect: (to, user) => {
        const etcd = members.connect(to, user);
        this.#clients.push(etcd);
        return etcd;
      },
    };
    // One watcher at each member, and one that goes wherever there is an answer.
    const clients = [...members.hosts.map((_, at) => stage.connect(at)), stage.connect()];
    const watching = watchAll(this.log, clients);
    const loads = [shareKeys, pulse, takeLocks, tryDoors].map((load) => load(stage));
    const load = Promise.all([...loads, holdLeases(stage, this.#leases)]);
    const faults = this.#inflictAll();
    try {
      await Promise.race([faults, load, watching]);
      this.#end.abort();
      await requireEnd("the last calls", PHASE_MS_MAX, Promise.race([load, watching]));
      await requireEnd(
        "the last checks",
        PHASE_MS_MAX,
        Promise.race([this.#settle(stage.connect()), watching]),
      );
      return this.#tally;
    } catch (error) {
      // The cleanup can be slow, or fail itself.
      this.#options.say(`the run has failed: ${String(error).split("\n")[0]}`);
      throw error;
    } finally {
      this.#end.abort();
      // Without a quorum, a call without a deadline ends only with its client.
      for (const etcd of this.#clients) etcd.close();
      // A frozen disk has to thaw before its member can exit.
      await Promise.allSettled([faults, within(SETTLE_MS_MAX, {}, load)]);
    }
  }

  async #inflictAll(): Promise<void> {
    const { seed, minutes, kinds, signal, say } = this.#options;
    const members = this.#members;
    for (const round of planRounds(seed, members.hosts.length, kinds)) {
      if (signal.aborted || this.#end.signal.aborted) return;
      const leader = await members.leader();
      for (const fault of round) this.#tell(fault, leader);
      this.#tally.begin();
      const ends = await Promise.allSettled(
        round.map((fault) => requireEnd(fault.kind, PHASE_MS_MAX, inflict(members, fault, leader))),
      );
      for (const end of ends) if (end.status === "rejected") throw end.reason;
      await members.checkAll();
      const happened = round.filter((_, at) => ends[at]?.status === "fulfilled" && ends[at].value);
      const gapMs = this.#tally.end(happened.map(({ kind }) => kind));
      const seconds = ((performance.now() - this.#startMs) / 1000).toFixed(1).padStart(7);
      const what = happened.length === 0 ? "that could not happen yet" : "all is well";
      say(`${seconds} s  ${what}; ${Math.round(gapMs)} ms without a write`);
      this.log.checkAnswered();
      await members.compact(this.log.seenByAll - KEPT_REVISIONS);
      if (performance.now() - this.#startMs > minutes * 60_000) return;
    }
  }

  #tell({ kind, targets, afterMs, forMs, strength }: PlannedFault, leader: number): void {
    const { hosts } = this.#members;
    const names = targets.map((target) => {
      const name = hosts[(leader + target) % hosts.length]?.name;
      return target === 0 ? `${name}, the leader` : name;
    });
    const seconds = (performance.now() - this.#startMs + afterMs) / 1000;
    const where = names.length === 0 ? "" : ` (${names.join("; ")})`;
    this.#options.say(
      `${seconds.toFixed(1).padStart(7)} s  ${kind}${where}, ${forMs} ms, strength ${strength}`,
    );
  }

  /** Without load and faults: all watchers see the end, and all leases end. */
  async #settle(etcd: Etcd): Promise<void> {
    const last = await etcd.put("last", "", { timeoutMs: SETTLE_MS_MAX });
    await this.#until("watcher sees the last change", async () => this.log.seenByAll >= last);
    this.log.checkAnswered();
    await this.#until("lease ends", async () => (await etcd.count({ prefix: "lease/" })) === 0);
    await this.#members.checkAll();
  }

  async #until(what: string, look: () => Promise<boolean>): Promise<void> {
    const endMs = performance.now() + SETTLE_MS_MAX;
    while (!(await look())) {
      if (performance.now() > endMs) throw new Violation(`not every ${what}`);
      await delay(LOOK_PAUSE_MS);
    }
  }
}
