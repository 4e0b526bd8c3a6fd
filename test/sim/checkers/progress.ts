// SPDX-License-Identifier: Apache-2.0

import { LeaseGrantRequest, PutRequest } from "../../../src/api/gen/etcdserverpb.ts";
import { isRedirecting } from "../../../src/core/replica/index.ts";
import { RETRY_MS } from "../../../src/server/peers/renewal-batches.ts";
import type { SimMachine, SimMember, SimWorld } from "../contracts.ts";
import { expectThat, SimFailure } from "../failure.ts";
import { HUNG_MS, type Slowness } from "../slowness.ts";
import { AMPLE_BYTES } from "../tuning.ts";

/** Election timeouts after which a slow member no longer affects the others. */
const SETTLE_TIMEOUTS = 4;
/** Election timeouts after which a leader without responses has stepped down. */
const STEP_DOWN_TIMEOUTS = 2;
const ROUND_MS = 700;
/** The second of two reads starts this much later, while the first waits for its read index. */
const OVERLAP_MS = 1;
/** The bound for a request that passes no slow part. */
const REQUEST_MS = 400;
/** A request passes a slow part at most this often: it waits for its predecessor, then for itself. */
const SLOW_STEPS = { wal: 4, store: 2, link: 8, process: 0 } as const;
const TTL_SECONDS = 3;
/** Above the IDs of the other clients. */
const FIRST_LEASE = 100_000n;

/**
 * While one part of the cluster is slow, clients of the healthy members write, read, watch and renew
 * leases. Each request must succeed within a bound, no renewed lease may end, and none of these members
 * may redirect its clients. A member that can run ahead of its slow WAL counts as healthy.
 */
export class ProgressCheck {
  readonly #world: SimWorld;
  readonly #slowness: Slowness;
  readonly #settledMs: number;
  readonly #boundMs: number;
  #slow: readonly SimMachine[] = [];
  #firstTerm = 0;
  #nextLease = FIRST_LEASE;

  constructor(world: SimWorld, slowness: Slowness) {
    const { electionTicks, tickMs } = world.tuning;
    const { atMs, part, target, ms } = slowness;
    this.#world = world;
    this.#slowness = slowness;
    // Followers whose timers outlast the delay keep a leader behind a slow link until it steps down.
    // Only when its last heartbeat has arrived does the usual time for an election begin.
    const isLate = part === "link" && target === "leader" && ms < HUNG_MS;
    const lateMs = isLate ? STEP_DOWN_TIMEOUTS * electionTicks * tickMs + ms : 0;
    this.#settledMs = atMs + lateMs + SETTLE_TIMEOUTS * electionTicks * tickMs;
    // A leader behind a slow link that still carries its heartbeats stays, as in etcd.
    const isOnPath = target === "all" || (part === "link" && ms < electionTicks * tickMs);
    // A leader with a stalled store stays until its write buffer has been full for a timeout.
    const transferMs = part === "store" && target === "leader" ? electionTicks * tickMs : 0;
    this.#boundMs = REQUEST_MS + transferMs + (isOnPath ? SLOW_STEPS[part] * ms : 0);
  }

  /** Call this when the machines have become slow. */
  start(slow: readonly SimMachine[]): void {
    const { schedule, machines, tuning } = this.#world;
    this.#slow = slow;
    this.#firstTerm = this.#term();
    const runsAhead = tuning.earlyApplyChance === 100 && tuning.logBytes === AMPLE_BYTES;
    const allServe = slow.length > 1 || (runsAhead && this.#slowness.part === "wal");
    const healthy = machines.filter((each) => allServe || !slow.includes(each));
    for (const { member } of healthy) {
      if (member === undefined) continue;
      this.#checkServing(member);
      this.#grant(member);
      schedule.at(this.#settledMs, () => {
        this.#grant(member);
        this.#repeat(member, this.#requests(member));
      });
    }
  }

  /** Call this before the slowness ends. */
  checkEnd(): void {
    const { coverage } = this.#world;
    const { part, target } = this.#slowness;
    const elections = this.#term() - this.#firstTerm;
    if (target === "all") {
      // The first member to notice may not know yet that the others are slow too.
      expectThat(elections <= 1, "leadership settles", () => `${elections} elections`);
      coverage.saw("all members stayed slow");
    } else if (part === "store") {
      const isSettled = elections <= (target === "leader" ? 1 : 0);
      expectThat(isSettled, "leadership settles", () => `${elections} elections`);
    } else if (part === "wal") {
      const leader = this.#world.leader()?.machine;
      const isHealthy = leader !== undefined && !this.#slow.includes(leader);
      expectThat(isHealthy, "leadership settles", () => `${leader?.name} leads`);
      const expected = target === "leader" ? 1 : 0;
      expectThat(elections === expected, "leadership settles", () => `${elections} elections`);
      if (target === "leader") coverage.saw("a stalled leader was replaced");
    }
  }

  #checkServing(member: SimMember): void {
    const world = this.#world;
    if (world.isCalm) return;
    const state = member.replica.servingState;
    if (isRedirecting(state))
      world.fail(
        new SimFailure("only faulty members redirect", `${member.machine.name} is ${state}`),
      );
    world.schedule.after(world.tuning.tickMs, () => this.#checkServing(member));
  }

  #term(): number {
    return this.#world.leader()?.replica.status.term ?? 0;
  }

  #repeat(member: SimMember, round: () => void): void {
    if (this.#world.isCalm) return;
    member.machine.guard(round);
    this.#world.schedule.after(ROUND_MS, () => this.#repeat(member, round));
  }

  /** Returns the function that reports the success of a request, which must come in time. */
  #expect(member: SimMember, what: string): () => void {
    const world = this.#world;
    const beganMs = world.schedule.nowMs;
    let isDone = beganMs < this.#settledMs;
    world.schedule.after(this.#boundMs, () => {
      if (isDone || world.isCalm) return;
      const text = `${what} through ${member.machine.name} at ${beganMs.toFixed()}`;
      world.fail(new SimFailure("requests progress", `${text}: not within ${this.#boundMs} ms`));
    });
    return () => {
      isDone = true;
    };
  }

  #requests(member: SimMember): () => void {
    const key = Buffer.from(`p${member.machine.number}`);
    const awaitedEvents: (() => void)[] = [];
    const stream = member.hub.openStream({
      deliver: ({ events }) => {
        for (const arrived of awaitedEvents.splice(0, events.length)) arrived();
        return true;
      },
    });
    member.hub.create(stream, { ...WATCH, key });
    const read = (): void =>
      member.read({ serve: this.#expect(member, "a read"), unserved: () => {} });
    return () => {
      const written = this.#expect(member, "a write");
      awaitedEvents.push(this.#expect(member, "a watch event"));
      member.propose("put", PutRequest.encode({ key }), ({ kind }) => kind === "put" && written());
      read();
      this.#world.schedule.after(OVERLAP_MS, () => member.machine.guard(read));
    };
  }

  /** Grants a lease, and renews it from then on. */
  #grant(member: SimMember): void {
    const { leases, schedule } = this.#world;
    const id = this.#nextLease++;
    const askedMs = schedule.nowMs;
    // The response to the grant must arrive well within the TTL.
    const TTL = TTL_SECONDS + Math.floor(this.#boundMs / 2000);
    const granted = this.#expect(member, "a grant");
    leases.asked(id, TTL);
    member.machine.guard(() =>
      member.propose("leaseGrant", LeaseGrantRequest.encode({ ID: id, TTL }), ({ kind }) => {
        if (kind !== "leaseGrant") return;
        granted();
        leases.granted(id, askedMs);
        schedule.after(0, () => this.#repeat(member, () => this.#renew(member, id)));
      }),
    );
  }

  #renew(member: SimMember, id: bigint): void {
    const world = this.#world;
    const askedMs = world.schedule.nowMs;
    const renewed = this.#expect(member, "a renewal");
    const answered = (ttlSeconds: number): void => {
      if (ttlSeconds > 0) world.leases.renewed(id, askedMs, member.machine.name);
      else world.fail(new SimFailure("leases are kept", `the renewed lease ${id} has ended`));
      renewed();
    };
    // A leader that steps down leaves a renewal undecided. The server then asks the next one by HTTP.
    const ask = (): void =>
      member.renewLease(id, answered, () => {
        if (!world.isCalm) world.schedule.after(RETRY_MS, () => member.machine.guard(ask));
      });
    ask();
  }
}

const WATCH = {
  id: 0n,
  rangeEnd: new Uint8Array(0),
  startRevision: 0,
  withoutPuts: false,
  withoutDeletes: false,
  withPrevious: false,
  fragment: false,
  progressNotify: false,
};
