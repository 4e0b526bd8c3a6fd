// SPDX-License-Identifier: Apache-2.0
//
// An abstract cluster around the real decisions of `core/startup`. Raft is reduced to its guarantee: a
// quorum commits an entry atomically, after the longest log among them has replaced the others.
//
// Whether a process is up, down or silent is not state. Each action picks the peers that it reaches, and
// any action may follow any other, which covers every start order and a crash between any two steps.

import type { Member } from "../../../src/core/membership/index.ts";
import type * as recovery from "../../../src/core/startup/index.ts";

/** The decisions under test; a test replaces one to show that the model notices. */
export type Rules = Pick<
  typeof recovery,
  "startupStep" | "restoredClusterId" | "isSameFingerprint"
>;

/** Entries separated by spaces: `initial`, `learner`, `voter`, `promote`, `remove`, `start` with an ID; `write`. */
export type Log = string;

export interface Volume {
  readonly state: recovery.LocalData["state"];
  readonly cluster?: number | undefined;
  /** The last digit is the machine. IDs from `ADDED_ID_MIN` on were added by a rejoin. */
  readonly id?: number | undefined;
  readonly log: Log;
  /** The keys before the first entry, which Raft does not compare; undefined until a joiner has them. */
  readonly content?: string | undefined;
  readonly initialFingerprint?: string | undefined;
  readonly marker?: number | undefined;
}

export interface Machine {
  readonly volume: Volume;
  /** The real volume, while the member sees the empty mount point. */
  readonly unmounted?: Volume | undefined;
  /** In memory: the cluster ID that the coordinator has announced. */
  readonly announced?: number | undefined;
  readonly hasBackups?: boolean;
  /** Whether a fault took its rejoin marker, after which it cannot tell its removal from an operator's. */
  readonly hasLostMarker?: boolean | undefined;
}

export interface World {
  readonly machines: readonly Machine[];
  /** The committed log of each history, by `historyOf`. */
  readonly committed: Readonly<Record<string, Log>>;
  readonly bootstraps: number;
  readonly faultsLeft: number;
  /** Every committed entry is checked like a write, so exhaustive runs need no further ones. */
  readonly writesLeft: number;
}

export const EMPTY: Volume = { state: "empty", log: "" };
export const ADDED_ID_MIN = 1000;
const FUTURE_VOTER_MARK = 0xacceden << 40n;

export const historyOf = ({ cluster, content }: Volume): string => `${cluster}/${content}`;
export const initialId = (at: number): number => 10 + at;
export const urlOf = (at: number): string => `m${at}`;
export const realId = (id: number): bigint =>
  BigInt(id) | (id >= ADDED_ID_MIN ? FUTURE_VOTER_MARK : 0n);
export const modelId = (id: bigint): number => Number(id & 0xffffn);

export function initialLog(count: number): Log {
  return Array.from({ length: count }, (_, at) => `initial:${initialId(at)}`).join(" ");
}

const membersByLog = new Map<Log, readonly Member[]>();

export function membersOf(log: Log): readonly Member[] {
  const known = membersByLog.get(log);
  if (known !== undefined) return known;
  const members = new Map<string, Member>();
  for (const [kind, id = ""] of log.split(" ").map((entry) => entry.split(":"))) {
    const member = members.get(id);
    const name = urlOf(Number(id) % 10);
    if (kind === "remove") members.delete(id);
    else if (kind === "promote" && member) members.set(id, { ...member, isLearner: false });
    else if (kind === "start" && member) members.set(id, { ...member, name, clientUrls: [name] });
    else if (id !== "") {
      const added = { id: realId(Number(id)), peerUrls: [name], clientUrls: [] };
      members.set(id, {
        ...added,
        name: kind === "initial" ? name : "",
        isLearner: kind === "learner",
      });
    }
  }
  membersByLog.set(log, [...members.values()]);
  return membersOf(log);
}

export function memberAt(log: Log, at: number): Member | undefined {
  return membersOf(log).find(({ peerUrls }) => peerUrls[0] === urlOf(at));
}

export function isUnused({ log, content }: Volume): boolean {
  return !log.includes("start") && !content;
}

export function machineOf(world: World, at: number): Machine {
  return world.machines[at] as Machine;
}

export function withMachine(world: World, at: number, change: Partial<Machine>): World {
  return { ...world, machines: world.machines.with(at, { ...machineOf(world, at), ...change }) };
}

export function withVolume(world: World, at: number, change: Partial<Volume>): World {
  return withMachine(world, at, { volume: { ...machineOf(world, at).volume, ...change } });
}

const volumeKeys = new WeakMap<Volume, string>();

function volumeKey(volume: Volume): string {
  const { state, cluster, id, log, content, initialFingerprint, marker } = volume;
  const key =
    volumeKeys.get(volume) ??
    `${state} ${cluster}/${id} [${log}] ${content} ${initialFingerprint} ${marker}`;
  volumeKeys.set(volume, key);
  return key;
}

/** Identifies a state, and describes it in a failure. */
export function keyOf({ machines, committed, bootstraps, faultsLeft, writesLeft }: World): string {
  const lines = machines.map(
    ({ volume, unmounted, announced, hasBackups, hasLostMarker }) =>
      `${volumeKey(volume)} | ${unmounted && volumeKey(unmounted)} ${announced} ${hasBackups} ${hasLostMarker}`,
  );
  const logs = Object.entries(committed).sort().join(";");
  return `${lines.join("\n")}\n${logs} ${bootstraps} ${faultsLeft} ${writesLeft}`;
}

export class Violation extends Error {
  constructor(invariant: string, world: World) {
    super(`${invariant}\n${keyOf(world)}`);
  }
}
