// SPDX-License-Identifier: Apache-2.0
// Applies the faults of a schedule. Two faults can hold the same disk, link or process.

import { execFile } from "node:child_process";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import type { ClusterMember, TestCluster } from "../../../test/support/harness/cluster.ts";
import { freezeCommand, type SmallDisk } from "../../../test/support/harness/small-disk.ts";
import { run } from "../../../test/support/harness/system.ts";
import { mountDisk, thaw } from "../disk-faults.ts";
import { createFirewall, identifyLinks } from "../network-faults.ts";
import {
  isDiskFault,
  MEMBERS,
  REPEAT_MS,
  SCHEDULE_MS,
  type Schedule,
  type ScheduledFault,
} from "./schedule.ts";

const STATUS_MS = 300;
const runAside = promisify(execFile);

/** Something that a fault stops. */
interface Part {
  readonly name: string;
  stop(): unknown;
  resume(): unknown;
}

const volumesOf = ({ kind }: ScheduledFault): string[] =>
  kind === "disk" ? ["wal", "store"] : [kind];
const markOf = (one: number, other: number): number => 2 ** one + 2 ** other;

export class Injector {
  readonly #schedule: Schedule;
  readonly #directory: string;
  readonly #disks: SmallDisk[] = [];
  /** For each part, how many faults hold it, and the last change that they have asked for. */
  readonly #held = new Map<string, { count: number; changed: Promise<unknown> }>();

  constructor(schedule: Schedule, directory: string) {
    this.#schedule = schedule;
    this.#directory = directory;
  }

  #path(volume: string, at: number): string {
    return join(this.#directory, `${volume}-${at}`);
  }

  /** Throws if this machine cannot produce the faults. */
  async prepare(): Promise<void> {
    createFirewall();
    run("nft", "add set ip bench cut { type mark; }");
    run("nft", "add rule ip bench drops ct mark @cut drop");
    run("nft", "add rule ip bench drops ct mark != 0 counter");
    const paths = this.#schedule.faults.filter(isDiskFault).flatMap((fault) => {
      const members = fault.members === "leader" ? MEMBERS : fault.members;
      return members.flatMap((at) => volumesOf(fault).map((volume) => this.#path(volume, at)));
    });
    for (const path of new Set(paths)) this.#disks.push(await mountDisk(path));
  }

  /** A process that waits for a frozen file system cannot be killed. */
  thaw(): void {
    for (const disk of this.#disks) thaw(disk);
  }

  argsOf(at: number): string[] {
    return [`--wal-dir=${this.#path("wal", at)}/wal`];
  }

  beforeStart(members: readonly ClusterMember[]): void {
    for (const [at, member] of members.entries())
      member.dataDir = join(this.#path("store", at), "data");
    for (const { match, from, to } of identifyLinks(members, () => true))
      run("nft", `add rule ip bench marks ${match} ct mark set ${markOf(from, to)}`);
  }

  /** What has passed between the members so far. */
  peerBytes(): number {
    return Number(/bytes (\d+)/.exec(run("nft", "list chain ip bench drops"))?.[1]);
  }

  /** Resolves when all faults have ended. Nothing is stopped once `undo` is disposed. */
  async apply(cluster: TestCluster, undo: AsyncDisposableStack): Promise<void> {
    const beganMs = performance.now();
    const until = (ms: number) => delay(Math.max(beganMs + ms - performance.now(), 0));
    const repeat = async (fault: ScheduledFault): Promise<void> => {
      const stepMs = fault.pattern === "repeating" ? REPEAT_MS : SCHEDULE_MS;
      for (let atMs = fault.startMs; atMs + fault.lengthMs <= SCHEDULE_MS; atMs += stepMs) {
        await until(atMs);
        const members = fault.members === "leader" ? [await leaderOf(cluster)] : fault.members;
        if (undo.disposed) return;
        const parts = this.#partsOf(cluster, fault, members);
        const change = (by: 1 | -1) => Promise.all(parts.map((part) => this.#change(part, by)));
        await change(1);
        await delay(fault.lengthMs);
        await change(-1);
      }
    };
    await Promise.all([until(SCHEDULE_MS), ...this.#schedule.faults.map(repeat)]);
  }

  #change(part: Part, by: 1 | -1): Promise<unknown> {
    const { count, changed } = this.#held.get(part.name) ?? {
      count: 0,
      changed: Promise.resolve(),
    };
    const act = () => (count === 0 && part.stop()) || (count + by === 0 && part.resume());
    const next = { count: count + by, changed: changed.then(act) };
    this.#held.set(part.name, next);
    return next.changed;
  }

  #partsOf(cluster: TestCluster, fault: ScheduledFault, members: readonly number[]): Part[] {
    const [first = 0, second = 0] = members;
    const { kind } = fault;
    if (kind === "link") return [link(first, second)];
    if (kind === "isolation")
      return MEMBERS.filter((at) => at !== first).map((at) => link(first, at));
    if (kind === "pause" || kind === "kill") return [memberProcess(cluster, first, kind)];
    return members.flatMap((at) => volumesOf(fault).map((name) => volume(this.#path(name, at))));
  }
}

function link(one: number, other: number): Part {
  const element = `element ip bench cut { ${markOf(one, other)} }`;
  return {
    name: element,
    stop: () => runAside("nft", [`add ${element}`]),
    resume: () => runAside("nft", [`delete ${element}`]),
  };
}

function volume(path: string): Part {
  return {
    name: path,
    stop: () => runAside(...freezeCommand("--freeze", path)),
    resume: () => runAside(...freezeCommand("--unfreeze", path)),
  };
}

/** Signals do not wait: a process with a frozen disk cannot stop or exit before that thaws. */
function memberProcess(cluster: TestCluster, at: number, kind: "pause" | "kill"): Part {
  const signal = (name: NodeJS.Signals) => (): void => {
    const running = cluster.member(at).process;
    if (running?.hasExited === false) process.kill(running.pid, name);
  };
  const restart = async (): Promise<void> => {
    await cluster.member(at).process?.exited();
    await cluster.begin(at);
  };
  const name = `${kind} ${at}`;
  return kind === "pause"
    ? { name, stop: signal("SIGSTOP"), resume: signal("SIGCONT") }
    : { name, stop: signal("SIGKILL"), resume: restart };
}

/** The member that leads in the latest term, as far as members respond; otherwise the first. */
async function leaderOf(cluster: TestCluster): Promise<number> {
  const termOf = (at: number): Promise<number> =>
    cluster
      .ask(at, (client) => client.unary(MaintenanceService.status, {}, { deadlineMs: STATUS_MS }))
      .then(
        ({ header, leader, raftTerm }) => (header?.memberId === leader ? Number(raftTerm) : 0),
        () => 0,
      );
  const terms = await Promise.all(MEMBERS.map(termOf));
  return terms.indexOf(Math.max(...terms));
}
