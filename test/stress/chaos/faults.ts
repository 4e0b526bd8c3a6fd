// SPDX-License-Identifier: Apache-2.0

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { majorityOf } from "../../../src/base/majority.ts";
import type { Members } from "./members.ts";
import type { FaultKind, PlannedFault } from "./plan.ts";
import type { Storm } from "./storm.ts";
import { UNWATCHED } from "./watchers.ts";

const run = promisify(execFile);

/** The strongest of each kind; a fault has a part of it. */
const STALL_MS_MAX = 400;
const JUMP_MS_MAX = 24 * 60 * 60 * 1000;
const SPARE_MEMORY_MAX = 64 * 1024 * 1024;
const STORM_CLIENTS_MAX = 100;

const LARGE_VALUE = Buffer.alloc(256 * 1024, "large");
const LARGE_KEYS = 16;
const LARGE_PUT_MS_MAX = 1_000;
const STORM_START_MS = 1_000;
/** About how long a start with a rejoin takes. */
const REJOIN_MS = 3_000;
/** Enough for an election and some writes. */
const LAG_MS = 3_000;
/** Enough for members to start and elect a leader, if they wrongly could. */
const HEAD_START_MS = 6_000;

/** A fault at its time: whom it meets, how long and how strong, from 0 to 1. */
interface Strike {
  readonly members: Members;
  readonly at: readonly number[];
  readonly forMs: number;
  readonly strength: number;
}

/** Fails only when all work has ended: a member that started after the cleanup would keep the run alive. */
async function each(at: readonly number[], work: (at: number) => Promise<unknown>): Promise<void> {
  for (const end of await Promise.allSettled(at.map(work)))
    if (end.status === "rejected") throw end.reason;
}

const inflicted: Readonly<Record<FaultKind, (strike: Strike) => Promise<unknown>>> = {
  "stopped process": ({ members: { cluster }, at, forMs }) =>
    each(at, async (one) => {
      const server = cluster.member(one).process;
      await server?.pause();
      await delay(forMs);
      server?.resume();
    }),
  "killed process": ({ members: { cluster }, at, forMs }) =>
    each(at, async (one) => {
      await cluster.kill(one);
      await delay(forMs);
      await cluster.run(one);
    }),
  "disk stands still": ({ members: { hosts }, at, forMs }) =>
    each(at, async (one) => hosts[one]?.disk?.standStill(forMs)),
  "slow disk": ({ members: { hosts }, at, forMs, strength }) =>
    each(at, async (one) => hosts[one]?.disk?.beSlow(forMs, STALL_MS_MAX * strength)),
  "full disk": fillDisk,
  "full archive disk": async ({ members: { archive }, forMs }) => {
    await archive?.disk?.fill();
    await delay(forMs);
    archive?.disk?.free();
  },
  "hung bucket": async ({ members, forMs }) => members.bucket?.hang(forMs),
  "failing bucket": async ({ members, forMs }) => members.bucket?.fail(forMs),
  "shared bucket": async ({ members, forMs }) => members.bucket?.share(forMs),
  "leader change": ({ members, strength }) =>
    members.lead(Math.floor(strength * members.hosts.length)),
  "member change": async (strike) => {
    const { members, strength } = strike;
    const by = Math.floor(strength * members.hosts.length);
    await members.setLearner(by, true);
    await inflicted["killed process"](strike);
    await members.setLearner(by, false);
  },
  "clock jumps": async ({ members: { hosts }, at, forMs, strength }) => {
    for (const one of at) hosts[one]?.setClock(Math.round((strength - 0.5) * 2 * JUMP_MS_MAX));
    await delay(forMs);
    for (const one of at) hosts[one]?.setClock(0);
  },
  "little memory": ({ members: { hosts }, at, forMs, strength }) =>
    each(at, async (one) => {
      const memory = hosts[one]?.memory;
      memory?.tighten(SPARE_MEMORY_MAX * (1 - strength));
      await delay(forMs);
      memory?.loosen();
    }),
  "new certificates": ({ members }) => members.renewCertificates(),
  "storm of clients": blowStorm,
  "old disk": returnWithOldDisk,
  "lost disk": (strike) => loseDisks(strike, 1),
  "overlapping disk losses": (strike) => loseDisks(strike, strike.members.hosts.length),
  "power failure": (strike) => failPower(strike, undefined),
  "power failure with a lost disk": (strike) =>
    failPower(strike, strike.members.whoMayLoseDisk(strike.at[0] ?? 0)[0]),
};

async function fillDisk({ members, at, forMs }: Strike): Promise<void> {
  const { cluster, hosts } = members;
  const etcd = members.connect();
  await each(at, async (one) => {
    const disk = hosts[one]?.disk;
    const server = cluster.member(one).process;
    await disk?.fill();
    // Members reserve room for their log; large values use it up.
    for (const endMs = performance.now() + forMs; performance.now() < endMs;) {
      if (server?.hasExited === true) break;
      const keys = Array.from({ length: LARGE_KEYS }, (_, key) => `${UNWATCHED}${key}`);
      const limits = { timeoutMs: LARGE_PUT_MS_MAX };
      await Promise.allSettled(keys.map((key) => etcd.put(key, LARGE_VALUE, limits)));
    }
    disk?.free();
  });
  etcd.close();
}

async function blowStorm({ members, forMs, strength }: Strike): Promise<void> {
  const clients = Math.ceil(STORM_CLIENTS_MAX * strength) + 1;
  const storm: Storm = { ...members.access(), clients };
  const program = join(import.meta.dirname, "storm.ts");
  const child = spawn(process.execPath, [program], { stdio: ["pipe", "ignore", "inherit"] });
  const exited = once(child, "exit");
  child.stdin?.end(JSON.stringify(storm));
  await delay(STORM_START_MS + forMs);
  child.kill("SIGKILL");
  await exited;
}

/** A member forgets what it had promised. The others have to know all of it before it comes back. */
async function returnWithOldDisk({ members, at, forMs }: Strike): Promise<void> {
  const { cluster, hosts } = members;
  const [one = 0] = at;
  const { dataDir } = cluster.member(one);
  const old = `${dataDir}.old`;
  await cluster.kill(one);
  await run("cp", ["--archive", "--sparse=always", dataDir, old]);
  await cluster.run(one);
  await delay(forMs);
  await cluster.kill(one);
  const others = hosts.flatMap((_, other) => (other === one ? [] : [other]));
  await members.inSync(others);
  // The leader remembers how much of the log the member had, and sends only what follows. The next
  // one asks.
  const leader = await members.leader();
  await members.lead(others.find((other) => other !== leader) ?? leader);
  await members.inSync(others);
  rmSync(dataDir, { recursive: true });
  renameSync(old, dataDir);
  await cluster.run(one);
}

/**
 * Members lose their disks and rejoin by themselves. With several, as many as a quorum can spare are
 * lost at once, and lost again during their rejoin; the next follow as soon as those vote.
 */
async function loseDisks({ members, at, forMs, strength }: Strike, count: number): Promise<void> {
  const { cluster, hosts } = members;
  const waiting = members.whoMayLoseDisk(at[0] ?? 0).slice(0, count);
  const spare = hosts.length - majorityOf(hosts.length);
  while (waiting.length > 0) {
    await each(waiting.splice(0, spare), async (one) => {
      await cluster.kill(one);
      members.loseDisk(one);
      await delay(forMs / count);
      if (count > 1) await interruptRejoin(members, one, strength);
      await cluster.run(one);
    });
  }
}

/** Kills a member at some point of its rejoin. If it has a new ID by then, it loses that disk too. */
async function interruptRejoin(members: Members, one: number, strength: number): Promise<void> {
  const { cluster } = members;
  await cluster.begin(one);
  await delay(REJOIN_MS * strength);
  await cluster.kill(one);
  // Between its removal and its addition only its marker shows that no operator removed it.
  if (existsSync(join(cluster.member(one).dataDir, "member", "wal"))) members.loseDisk(one);
}

/**
 * All machines lose power, and what they had not synced. If a disk is lost too, another member has missed
 * the last writes, and those two start first: together they must not form a quorum.
 */
async function failPower({ members, forMs }: Strike, lost: number | undefined): Promise<void> {
  const { cluster, hosts } = members;
  const all = hosts.map((_, at) => (at + (lost ?? 0)) % hosts.length);
  const first = lost === undefined ? [] : all.slice(0, majorityOf(hosts.length));
  if (lost !== undefined) {
    await each(first.slice(1), (one) => cluster.kill(one));
    await delay(LAG_MS);
  }
  await each(all, (one) => cluster.kill(one));
  await each(all, async (one) => hosts[one]?.disk?.cutPower());
  if (lost !== undefined) members.loseDisk(lost);
  await each(all, async (one) => {
    if (!first.includes(one))
      await delay(lost === undefined ? forMs * (one / hosts.length) : HEAD_START_MS + forMs);
    else if (one !== lost) await delay(HEAD_START_MS / 2);
    await cluster.run(one);
  });
}

/** Makes the fault happen, and ends when it is over; false if it could not happen now. */
export async function inflict(
  members: Members,
  { kind, targets, afterMs, forMs, strength }: PlannedFault,
  leader: number,
): Promise<boolean> {
  await delay(afterMs);
  const at = targets.map((target) => (leader + target) % members.hosts.length);
  return (await inflicted[kind]({ members, at, forMs, strength: strength / 100 })) !== false;
}
