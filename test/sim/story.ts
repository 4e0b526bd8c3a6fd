// SPDX-License-Identifier: Apache-2.0

import { LeaseGrantRequest, PutRequest } from "../../src/api/gen/etcdserverpb.ts";
import type { MemberChange, RequestKind } from "../../src/core/apply/index.ts";
import type { Message } from "../../src/core/raft/index.ts";
import { raftLimits } from "../../src/server/assembly/engines.ts";
import type { Refusal } from "../../src/server/replica/replica-handle.ts";
import type { Outcome, SimWorld } from "./contracts.ts";
import { expectThat } from "./failure.ts";
import type { Judge } from "./judge.ts";
import type { Machine } from "./machine.ts";
import type { Tuning } from "./tuning.ts";
import { World } from "./world.ts";

/** A quiet network and the server's own limits; nobody but the story does anything. */
export const QUIET: Omit<Tuning, "members"> = {
  clients: 0,
  watchers: 0,
  tickMs: 100,
  electionTicks: 10,
  preVote: true,
  switchedOffChance: 0,
  followerCommitChance: 0,
  earlyApplyChance: 0,
  messageBytes: raftLimits.maxSizePerMsg,
  inflightMessages: raftLimits.maxInflightMsgs,
  uncommittedBytes: Number.POSITIVE_INFINITY,
  applyBytes: raftLimits.maxCommittedSizePerReady,
  requestTimeoutTicks: 70,
  catchupEntries: 20,
  snapshotEntries: 100,
  learnersMax: 1,
  priorityRequests: false,
  indexOperations: 50_000,
  logBytes: 100_000_000,
  bufferBytes: 100_000_000,
  sliceMs: 0,
  slicePauseMs: 40,
  syncMs: 1,
  network: {
    delayMs: 0.2,
    jitterMs: 0.2,
    dropChance: 0,
    duplicateChance: 0,
    lateChance: 0,
    lateMs: 0,
    cutChance: 0,
  },
};
/** A candidate that was not elected campaigns again after this time. */
const CAMPAIGN_MS = 50;
/** Simulated time after which something that should have happened will not. */
const PATIENCE_MS = 30_000;

/** So many keys, named `many0` and so on, with the same value. */
export function pairs(count: number, value = "1"): [key: string, value: string][] {
  return Array.from({ length: count }, (_, at) => [`many${at}`, value]);
}

/** A request on its way. */
export interface Pending {
  outcome: Outcome | undefined;
}

export interface PendingRead {
  /** Null if there is none, undefined as long as nothing was answered. */
  value: string | null | undefined;
  unserved: Refusal | undefined;
}

/** A simulated cluster to which only happens what a test says. Time passes while it is awaited. */
export class Cluster {
  readonly world: World;
  readonly #acknowledged = new Map<string, string>();

  constructor(members: number, tuning: Partial<Tuning> = {}, judge?: (world: SimWorld) => Judge) {
    const options = { seed: 1, faults: [], tuning: { ...QUIET, ...tuning, members } };
    this.world = new World(options, judge);
  }

  get machines(): readonly Machine[] {
    return this.world.machines;
  }

  others(...except: readonly Machine[]): Machine[] {
    return this.machines.filter((machine) => !except.includes(machine));
  }

  /** Starts all members, or one. */
  start(...machines: readonly Machine[]): void {
    for (const machine of machines.length > 0 ? machines : this.machines) {
      machine.hasStarted = true;
      machine.start();
    }
  }

  /** Cuts the power of members: they lose what was not synced. */
  stop(...machines: readonly Machine[]): void {
    for (const machine of machines) machine.crash("power", Number.POSITIVE_INFINITY);
  }

  /** Lets time pass. */
  run(ms: number): Promise<void> {
    return this.world.runUntil(this.world.schedule.nowMs + ms);
  }

  async until(isSo: () => boolean, what: string): Promise<void> {
    if (isSo()) return;
    await this.world.runUntil(this.world.schedule.nowMs + PATIENCE_MS, isSo);
    if (!isSo()) throw new Error(`${what}: not within ${PATIENCE_MS} ms`);
  }

  /** The member that a majority follows, once there is one. */
  async leader(): Promise<Machine> {
    let found: Machine | undefined;
    const isLed = (): boolean => {
      const up = this.machines.filter(({ member }) => member !== undefined);
      found = up.find(({ id, member }) => {
        if (member?.replica.isReadyLeader !== true) return false;
        const followers = up.filter((other) => other.member?.replica.status.leader === id);
        return followers.length * 2 > member.replica.confState.voters.length;
      });
      return found !== undefined;
    };
    await this.until(isLed, "a leader");
    return found as Machine;
  }

  /** A running member that does not lead. */
  async follower(): Promise<Machine> {
    const leader = await this.leader();
    const found = this.machines.find((machine) => machine !== leader && machine.isUp);
    if (found === undefined) throw new Error("the leader is alone");
    return found;
  }

  /** Lets a member campaign until it leads, as if nobody had heard from a leader. */
  async elect(candidate: Machine): Promise<void> {
    const term = Math.max(...this.machines.map(({ log }) => log.leadsTerm ?? 0));
    while ((candidate.log.leadsTerm ?? 0) <= term) {
      for (const machine of this.machines) machine.forgetLeader();
      candidate.campaign();
      await this.run(CAMPAIGN_MS);
    }
  }

  /** Proposes a request to a member, and does not wait. */
  propose(machine: Machine, kind: RequestKind, message: Uint8Array): Pending {
    const pending: Pending = { outcome: undefined };
    machine.guard(() => {
      machine.member?.propose(kind, message, (outcome) => {
        pending.outcome = outcome;
      });
    });
    return pending;
  }

  /** Writes a key at a member, and does not wait. */
  write(machine: Machine, key: string, value: string, lease = 0n): Pending {
    const request = { key: Buffer.from(key), value: Buffer.from(value), lease };
    return this.propose(machine, "put", PutRequest.encode(request));
  }

  /** Writes a key, until that is acknowledged. At the end of the story, all members must have it. */
  put(key: string, value: string): Promise<void> {
    return this.puts([[key, value]]);
  }

  /** Writes many keys together. */
  async puts(pairs: readonly (readonly [key: string, value: string])[]): Promise<void> {
    const leader = await this.leader();
    const puts = pairs.map(([key, value]) => this.write(leader, key, value));
    await this.until(() => puts.every(({ outcome }) => outcome?.kind === "put"), "puts");
    for (const [key, value] of pairs) this.#acknowledged.set(key, value);
  }

  /** Reads a key at a member, linearizable, and does not wait. */
  read(machine: Machine, key: string): PendingRead {
    const read: PendingRead = { value: undefined, unserved: undefined };
    machine.member?.read({
      serve: () => {
        read.value = valueAt(machine, key);
      },
      unserved: (reason) => {
        read.unserved = reason;
      },
    });
    return read;
  }

  /** Grants a lease at the leader, and waits for the answer. */
  async grant(id: bigint, ttlSeconds: number): Promise<void> {
    const { leases, schedule } = this.world;
    leases.asked(id, ttlSeconds);
    const askedMs = schedule.nowMs;
    const request = LeaseGrantRequest.encode({ ID: id, TTL: ttlSeconds });
    const grant = this.propose(await this.leader(), "leaseGrant", request);
    await this.until(() => grant.outcome?.kind === "leaseGrant", "a lease");
    leases.granted(id, askedMs);
  }

  /** Changes the members, and waits for the answer. */
  async change(change: MemberChange): Promise<Outcome> {
    const { member } = await this.leader();
    let outcome: Outcome | undefined;
    member?.proposeChange(change, (told) => {
      outcome = told;
    });
    await this.until(() => outcome !== undefined, "a change of the members");
    return outcome as unknown as Outcome;
  }

  /** Cuts members off from all others. */
  cut(...machines: readonly Machine[]): void {
    this.#links(machines, (from, to) => this.world.network.block(from, to));
  }

  heal(...machines: readonly Machine[]): void {
    this.#links(machines, (from, to) => this.world.network.unblock(from, to));
  }

  #links(machines: readonly Machine[], change: (from: number, to: number) => void): void {
    for (const { number } of machines) {
      for (const other of this.machines) {
        if (machines.includes(other)) continue;
        change(number, other.number);
        change(other.number, number);
      }
    }
  }

  /** Takes messages from the network, as long as they are not given back with `deliver`. */
  keep(picks: (message: Message) => boolean): Message[] {
    const kept: Message[] = [];
    this.world.network.filter((_from, _to, message) => {
      if (!picks(message)) return false;
      kept.push(message);
      return true;
    });
    return kept;
  }

  deliver(message: Message): void {
    const machine = this.world.machineOf(message.to);
    machine?.guard(() => machine.member?.step(message));
  }

  /** Everything that failed works again: the members must agree and have all acknowledged writes. */
  async end(): Promise<void> {
    await this.world.recover();
    this.world.checkStates();
    for (const machine of this.machines) {
      if (!machine.isUp) continue;
      for (const [key, value] of this.#acknowledged) {
        expectThat(
          valueAt(machine, key) === value,
          "writes are where they were acknowledged",
          () => `${machine.name} has ${valueAt(machine, key)} for ${key}, not ${value}`,
        );
      }
    }
  }
}

export function termAt({ member }: Machine): number {
  return member?.replica.status.term ?? 0;
}

/** The value in a member's store. */
export function valueAt({ member }: Machine, key: string): string | null {
  const kv = member?.store.head(Buffer.from(key));
  return kv === undefined ? null : Buffer.from(kv.value).toString();
}

/**
 * Tells what happens to a cluster that has just started. All checks of random runs hold meanwhile,
 * and afterwards it must recover.
 */
export async function story(
  members: number,
  tell: (cluster: Cluster) => Promise<void>,
  tuning: Partial<Tuning> = {},
): Promise<void> {
  const cluster = new Cluster(members, tuning);
  cluster.start();
  await tell(cluster);
  await cluster.end();
}
