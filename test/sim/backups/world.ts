// SPDX-License-Identifier: Apache-2.0
//
// The life cycle of backups: clusters that share one bucket go through a seeded sequence of events.
// The invariants of ADR 48 and 56 are checked after each, against the logs that only the model knows.

import { basename } from "node:path";
import { setImmediate } from "node:timers/promises";
import { OperatingError } from "../../../src/base/operating-error.ts";
import { fingerprintOf, REVISIONS_AHEAD } from "../../../src/core/archive/index.ts";
import { branchPointPath, writeBranchPoint } from "../../../src/member/index.ts";
import { backupTime, positionInName, segmentAt } from "../../../src/recovery/files/index.ts";
import { readCatalog } from "../../../src/recovery/read/catalog.ts";
import { chainsTo } from "../../../src/recovery/read/choose-base.ts";
import { chooseTimeline } from "../../../src/recovery/read/choose-timeline.ts";
import { filesToPrune } from "../../../src/recovery/read/prune-timeline.ts";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import { SimClock } from "../../support/harness/sim-clock.ts";
import { SimDisk } from "../../support/harness/sim-disk.ts";
import { BUCKET_PATH, CONDITIONS, SimBucket } from "./bucket.ts";
import { type Committed, PATHS, type Settings, SimCluster } from "./cluster.ts";
import { type Defect, INTERVAL_MS, SimMember, TICK_MS } from "./member.ts";

const EVENTS = 40;
/** Enough for three intervals alone, and for the listings of members that save no backups. */
const STEADY_INTERVALS = 8;
const CLUSTERS_MAX = 3;
const HOUR_MS = 3_600_000;

interface Life {
  readonly cluster: SimCluster;
  members: SimMember[];
  /** The highest index that the bucket has been able to restore. */
  safeIndex: number;
  /** The lag of earlier entries is unknown: they precede the bucket, or a clock step. */
  lagFromMs: number;
  hasStepped: boolean;
  uploadedMs: number;
  readonly beganUnixMs: number;
  /** The paths of the backups and segments that it has uploaded. */
  readonly uploads: Set<string>;
  /** The timelines that its members have had. */
  readonly timelines: Set<string>;
}

export class World {
  readonly trace: string[] = [];
  readonly outcomes = { exact: 0, refused: 0, steady: 0, pruned: 0 };
  readonly #random: SeededRandom;
  readonly #defect: Defect | undefined;
  readonly #hasClockSteps: boolean;
  readonly #bucket = new SimBucket();
  readonly #lives: Life[] = [];
  readonly #entries = new Map<number, Committed>();
  readonly #calls = { count: 0 };
  readonly #violations: string[] = [];
  readonly #time = new SimClock();

  constructor(seed: number, defect?: Defect) {
    this.#random = new SeededRandom(seed);
    this.#defect = defect;
    this.#hasClockSteps = seed % 2 === 0;
  }

  /** @throws {Error} with the violated invariant and the events */
  async run(): Promise<void> {
    this.#bucket.disk.makeDirectory(BUCKET_PATH);
    this.#add(new SimCluster(1n, this.#newDisks(), this.#newClock(), this.#settings()));
    for (let count = 0; count < EVENTS; count++) {
      await this.#event(this.#random.pick(this.#running));
      await this.#tick();
      if (count % 2 === 1) await this.#checkRestore();
    }
    await this.#checkResumption();
    await this.#checkSteadyState();
  }

  get #running(): Life[] {
    return this.#lives.filter(({ members }) => members.length > 0);
  }

  async #event(life: Life): Promise<void> {
    const [random, { cluster }] = [this.#random, life];
    const mayAdd = this.#lives.length < CLUSTERS_MAX;
    const write = (count: number) => () => {
      for (let left = 1 + random.intBelow(count); left > 0; left--) this.#commit(life, true);
    };
    const events: Record<string, [weight: number, () => unknown]> = {
      idle: [4, () => {}],
      write: [14, write(3)],
      "many writes": [2, () => [write(60)(), cluster.purge()]],
      "leader change": [2, () => this.#elect(life)],
      restart: [2, () => this.#start(life)],
      "lost directory": [
        1,
        () => this.#start(life, () => random.pick(cluster.machines).disk.removeTree("/backups")),
      ],
      "clock step": [
        this.#hasClockSteps ? 2 : 0,
        () => {
          cluster.clock.jumpTo(this.#time.unixMs() + random.pick([-30, -2, 0, 0, 2, 30]) * HOUR_MS);
          life.hasStepped = true;
        },
      ],
      settings: [
        2,
        () =>
          this.#start(life, () => {
            if (!cluster.settings.hasBucket) life.lagFromMs = this.#time.monotonicMs();
            cluster.settings = this.#settings();
          }),
      ],
      bucket: [
        3,
        () => {
          const condition = random.chance(40) ? "healthy" : random.pick(CONDITIONS);
          this.#bucket.condition = condition;
          this.trace.push(condition);
        },
      ],
      clone: [Number(mayAdd), () => this.#add(cluster.copy(this.#newClock(), random.chance(50)))],
      restore: [Number(mayAdd), () => this.#restoreCluster(life)],
      // A recovery of a copy would replace the other too, if they happen to have the same revision.
      recovery: [Number(mayAdd && !this.#hasCopy(life)), () => this.#recover(life)],
      "replaced member": [
        // The only member of a cluster has no peer that could tell its successor the timeline.
        2 * Number(cluster.machines.length > 1 && life.members.every(({ file }) => file.id)),
        () => {
          life.lagFromMs = Math.max(life.lagFromMs, this.#time.monotonicMs());
          this.#start(life, () => cluster.replace(random.pick(cluster.machines)));
        },
      ],
      "copied bucket": [2, () => this.#bucket.copy()],
      loss: [2 * Number(this.#running.length > 1), () => this.#stop(life)],
    };
    const name = random.pick(
      Object.entries(events).flatMap(([each, [weight]]) => Array<string>(weight).fill(each)),
    );
    this.trace.push(`${name} ${this.#lives.indexOf(life)}`);
    await events[name]?.[1]();
  }

  #settings(): Settings {
    const random = this.#random;
    const settings = {
      hasArchive: random.chance(75),
      hasBucket: random.chance(85),
      isEncrypted: random.chance(40),
      keep: 1 + random.intBelow(3),
    };
    this.trace.push(JSON.stringify(settings));
    return settings;
  }

  #newDisks(): Map<bigint, SimDisk> {
    return new Map([1n, 2n].slice(this.#random.intBelow(2)).map((id) => [id, new SimDisk()]));
  }

  #newClock(): SimClock {
    const clock = new SimClock();
    clock.advance(this.#time.monotonicMs());
    return clock;
  }

  #add(cluster: SimCluster): void {
    const life = {
      cluster,
      members: [],
      safeIndex: 0,
      lagFromMs: this.#time.monotonicMs(),
      hasStepped: false,
      uploadedMs: 0,
      beganUnixMs: this.#time.unixMs(),
      uploads: new Set<string>(),
      timelines: new Set<string>(),
    };
    this.#lives.push(life);
    this.#start(life);
  }

  #stop(life: Life): void {
    for (const member of life.members.splice(0)) member.isStopped = true;
  }

  #start(life: Life, whileStopped = (): void => {}): void {
    this.#stop(life);
    whileStopped();
    if (life.hasStepped) life.lagFromMs = Infinity;
    life.members = life.cluster.machines.map(
      (machine) =>
        new SimMember(life.cluster, machine, {
          bucket: this.#bucket,
          defect: this.#defect,
          calls: this.#calls,
          peers: () => life.members.filter(({ memberId }) => memberId !== machine.memberId),
          uploaded: (path) => {
            life.uploads.add(path);
            life.uploadedMs = this.#time.monotonicMs();
          },
          violated: (text) => this.#violations.push(text),
        }),
    );
    this.#elect(life);
  }

  #elect(life: Life): void {
    life.cluster.term++;
    life.cluster.leaderId = this.#random.pick(life.cluster.machines).memberId;
    this.#commit(life, false);
  }

  #commit({ cluster, members }: Life, isWrite: boolean): void {
    const entry = cluster.commit(BigInt(this.#entries.size + 1), isWrite);
    this.#entries.set(entry.fingerprint, entry);
    for (const { lag } of members) lag.applied(entry.index);
  }

  /** Staging, or the successor of a lost cluster, with the same settings. */
  async #restoreCluster({ cluster: source, members }: Life): Promise<void> {
    const parent = members[0]?.file.id;
    const last = parent && (await this.#restore(parent));
    if (last) this.#addRestored(source, last, parent);
  }

  /** `util recover` has all writes, also those that the bucket lacks, and records no parent. */
  #recover(life: Life): void {
    this.#stop(life);
    if (life.cluster.last) this.#addRestored(life.cluster, life.cluster.last, undefined);
  }

  #addRestored(source: SimCluster, last: Committed, parent: string | undefined): void {
    const id = BigInt(this.#lives.length + 1);
    const cluster = new SimCluster(id, this.#newDisks(), this.#newClock(), source.settings);
    Object.assign(cluster, { last, revision: last.revision + REVISIONS_AHEAD });
    const { index, revision } = last;
    const branchPoint = {
      cause: "restored",
      timeline: undefined,
      parent,
      index,
      revision,
      unixMs: this.#time.unixMs(),
    } as const;
    for (const { disk } of cluster.machines)
      writeBranchPoint(disk, branchPointPath(PATHS), branchPoint);
    this.#add(cluster);
  }

  async #tick(): Promise<void> {
    this.#bucket.tick();
    for (const { members } of this.#running) for (const member of members) await member.tick();
    for (
      let quiet = 0;
      quiet < 2;
      quiet = this.#calls.count > this.#bucket.waitingCount ? 0 : quiet + 1
    )
      await setImmediate();
    for (const clock of [this.#time, ...this.#lives.map(({ cluster }) => cluster.clock)])
      clock.advance(TICK_MS);
    for (const life of this.#lives) this.#checkBucket(life);
    for (const life of this.#lives) this.#checkTimeline(life);
    this.#require(this.#violations.length === 0, this.#violations.join());
  }

  #hasCopy(life: Life): boolean {
    return this.#lives.some((other) => other !== life && other.cluster.id === life.cluster.id);
  }

  #checkTimeline(life: Life): void {
    for (const { file } of life.members) if (file.id !== undefined) life.timelines.add(file.id);
    this.#require(life.timelines.size < 2 || this.#hasCopy(life), "timeline: one cluster has two");
  }

  #checkBucket(life: Life): void {
    const { cluster, members } = life;
    const index = this.#restorableIndex(cluster);
    const others = this.#lives.filter((other) => other !== life);
    // A copy may expire a state that is its own past too.
    const safe = cluster.log[life.safeIndex - 1];
    const isShared = others.some((other) => other.cluster.log[life.safeIndex - 1] === safe);
    // A copy takes files that are older than its WAL for its own.
    const isOverrun = () =>
      others.some(
        (other) => other.cluster.id === cluster.id && other.cluster.hasPurged(life.safeIndex),
      );
    this.#require(
      index >= life.safeIndex || isShared || isOverrun(),
      `deleted: the newest restorable point of ${this.#lives.indexOf(life)}`,
    );
    life.safeIndex = index;
    const lacking = cluster.log[index];
    if (
      !cluster.settings.hasBucket ||
      lacking === undefined ||
      lacking.monotonicMs < life.lagFromMs
    )
      return;
    // Until its next comparison, a member does not know what a copy of it has deleted.
    if (this.#hasCopy(life)) return;
    const realMs = cluster.clock.monotonicMs() - lacking.monotonicMs;
    for (const { lag } of members)
      this.#require(lag.ms >= realMs, `lag: ${lag.ms} ms is below ${realMs} ms`);
  }

  /** The end of the best chain of this cluster's log, whichever other files the bucket has. */
  #restorableIndex({ log }: SimCluster): number {
    const { paths } = this.#bucket;
    const segments = paths
      .flatMap((path) => segmentAt(path) ?? [])
      .filter(({ lastIndex, fingerprint }) => log[lastIndex - 1]?.fingerprint === fingerprint)
      .sort((a, b) => a.firstIndex - b.firstIndex);
    const ends = paths.map((path) => {
      const base = positionInName(basename(path));
      if (base === undefined || log[base.index - 1] !== this.#stateOf(path)) return 0;
      return segments
        .filter(({ timeline }) => timeline === base.timeline)
        .reduce(
          (end, each) => (each.firstIndex <= end + 1 ? Math.max(end, each.lastIndex) : end),
          base.index,
        );
    });
    return Math.max(0, ...ends);
  }

  #stateOf(backup: string): Committed | undefined {
    return this.#entries.get(Buffer.from(this.#bucket.disk.readFile(backup)).readUInt32BE());
  }

  #catalog() {
    // For a restore at time 0, no timeline has carried on.
    const nowMs = this.#defect === "demands the last state" ? 0 : this.#time.unixMs();
    return readCatalog(this.#bucket.disk, BUCKET_PATH, nowMs);
  }

  /** The last entry of `--to latest`; undefined if that is refused. */
  async #restore(timeline: string): Promise<Committed | undefined> {
    const [{ disk }, target] = [this.#bucket, { kind: "latest" } as const];
    try {
      const catalog = chooseTimeline(await this.#catalog(), target, timeline);
      const { value: chain } = await chainsTo(disk, { catalog, target, identities: [] }).next();
      let [at, state] = [chain.start, this.#stateOf(chain.base.path)];
      for (;;) {
        const part = await chain.reader.next(at, Infinity);
        if (part.kind !== "entries") return part.kind === "end" ? state : undefined;
        for (const entry of part.entries) {
          const next = this.#entries.get(fingerprintOf(entry));
          this.#require(next?.previous === state, "restore: it mixes two logs");
          state = next;
        }
        at = { ...at, ...state };
      }
    } catch (error) {
      if (error instanceof OperatingError) return undefined;
      throw error;
    }
  }

  /** Without `--timeline`, a restore has every write that the bucket can restore of any cluster that is uploading. */
  async #checkRestore(): Promise<void> {
    const restored = await this.#restore("");
    this.outcomes[restored === undefined ? "refused" : "exact"]++;
    // A fork shows only once the member that has found it has uploaded a file of its new timeline.
    const isUnpublished = ({ file }: SimMember): boolean =>
      file.branchPoint?.cause === "forked" &&
      !this.#bucket.paths.some((path) => path.includes(`-${file.id}-`));
    if (restored === undefined || this.#running.some(({ members }) => members.some(isUnpublished)))
      return;
    this.#requireNoTrial(restored);
    const included = new Set<Committed>();
    for (let at: Committed | undefined = restored; at !== undefined; at = at.previous)
      included.add(at);
    for (const { cluster, safeIndex, uploadedMs, hasStepped } of this.#lives) {
      // A cluster whose clock is behind seems to have stopped.
      if (hasStepped || this.#time.monotonicMs() - uploadedMs > 2 * INTERVAL_MS) continue;
      const write = cluster.log.slice(0, safeIndex).findLast(({ isWrite }) => isWrite);
      this.#require(
        write === undefined || included.has(write),
        "restore: it lacks a cluster's last write",
      );
    }
  }

  /**
   * Whether the bucket has a file that an earlier cluster saved after this one began. Files of its own
   * timeline do not count: until one side has noticed a fork, their names can fit a single log.
   */
  #isTrialOrCopy(life: Life): boolean {
    const earlier = this.#lives.slice(0, this.#lives.indexOf(life));
    const timeline = [...life.timelines].at(-1);
    return this.#bucket.paths
      .filter(
        (path) =>
          !path.includes(`-${timeline}-`) && earlier.some(({ uploads }) => uploads.has(path)),
      )
      .some(
        (path) => (segmentAt(path)?.unixMs ?? backupTime(basename(path)) ?? 0) > life.beganUnixMs,
      );
  }

  #requireNoTrial(restored: Committed | undefined): void {
    if (restored === undefined || this.#lives.some(({ hasStepped }) => hasStepped)) return;
    const author = this.#lives.find(({ cluster }) => cluster.log.includes(restored));
    this.#require(
      author !== undefined && !this.#isTrialOrCopy(author),
      "trial: latest means a trial or a copy",
    );
  }

  /** As an operator does who knows that this cluster has the clients. */
  async #pruneOthers(own: string): Promise<void> {
    this.trace.push("prune");
    this.outcomes.pruned++;
    // A timeline whose interval is unknown is kept for two hours.
    const catalog = { ...(await this.#catalog()), nowMs: this.#time.unixMs() + 2 * HOUR_MS };
    for (const { timeline } of catalog.timelines.filter((each) => each.timeline !== own))
      for (const path of filesToPrune(catalog, timeline, 0)) this.#bucket.disk.removeTree(path);
    for (const life of this.#lives) if (life.members.length === 0) life.safeIndex = 0;
    for (let ms = 0; ms < 3 * INTERVAL_MS; ms += TICK_MS) await this.#tick();
  }

  async #checkResumption(): Promise<void> {
    this.trace.push("end");
    this.#bucket.condition = "healthy";
    const savedBy = ({ members }: Life): number =>
      members.reduce((sum, each) => sum + each.savedCount, 0);
    const before = this.#running.map(savedBy);
    for (const life of this.#running) {
      const { clock } = life.cluster;
      if (this.#hasClockSteps && this.#random.chance(30)) {
        clock.jumpTo(clock.unixMs() - 5 * HOUR_MS);
        life.hasStepped = true;
      }
      this.#commit(life, true);
    }
    for (let ms = 0; ms < 3 * INTERVAL_MS; ms += TICK_MS) await this.#tick();
    for (const [at, life] of this.#running.entries()) {
      const { cluster, members } = life;
      this.#require(savedBy(life) > (before[at] ?? 0), "resumption: no backup in three intervals");
      if (!cluster.settings.hasBucket) continue;
      const restored = await this.#restore(members[0]?.file.id ?? "");
      this.#require(
        restored === cluster.last,
        `resumption: the last write of ${this.#lives.indexOf(life)} is not restored`,
      );
      this.#require(
        members.every(({ lag }) => lag.ms === 0),
        "resumption: the lag stays",
      );
    }
  }

  /** One cluster runs on alone, until retention has replaced all its files. */
  async #checkSteadyState(): Promise<void> {
    const life = this.#random.pick(this.#running);
    const { cluster } = life;
    for (const other of this.#running) if (other !== life) this.#stop(other);
    this.trace.push(`alone ${this.#lives.indexOf(life)}`);
    cluster.settings = { ...cluster.settings, hasBucket: true, keep: 2 };
    life.lagFromMs = Infinity;
    this.#start(life);
    const earlier = this.#bucket.paths.filter((path) => basename(path).startsWith("etcd-"));
    for (let ms = 0; ms < STEADY_INTERVALS * INTERVAL_MS; ms += TICK_MS) {
      if (ms < 2 * INTERVAL_MS) this.#commit(life, true);
      await this.#tick();
    }
    const timeline = life.members[0]?.file.id ?? "";
    const left = earlier.filter(
      (path) => /\dZ-([^-]+)-/.exec(path)?.[1] === timeline && this.#bucket.disk.stat(path),
    );
    this.#require(left.length === 0, `growth: ${left.join()} never expires`);
    if (this.#lives.some(({ hasStepped }) => hasStepped)) return;
    this.outcomes.steady++;
    const restored = await this.#restore("");
    this.#requireNoTrial(restored);
    if (restored === undefined && (this.#isTrialOrCopy(life) || this.#hasCopy(life))) {
      const isReported = life.members.some(({ status }) => status.isAmbiguous.bucket);
      // Members that have joined do not know when their timeline began.
      const hasFounder = life.members.some(({ file }) => file.branchPoint !== undefined);
      this.#require(isReported || !hasFounder, "alert: no member reports the refusal");
      await this.#pruneOthers(timeline);
    }
    this.#require((await this.#restore("")) === cluster.last, "latest: it is not the only cluster");
    const isPublished = life.members.some(({ status }) => status.isAmbiguous.bucket);
    this.#require(!isPublished, "latest: a member reports a refusal");
  }

  #require(holds: boolean, text: string): void {
    if (!holds) throw new Error([text, this.trace.join(", "), ...this.#bucket.paths].join("\n"));
  }
}
