// SPDX-License-Identifier: Apache-2.0

import type { Backend } from "../backend/index.ts";
import { type Checkpoint, CheckpointSchedule } from "./checkpoint.ts";
import type { LeaseRefusal } from "./errors.ts";
import { ExpiryQueue } from "./expiry-queue.ts";
import { decodeLease, encodeLease, FOREVER, Lease, type LeaseTimer, leaseKey } from "./lease.ts";

/** Ticks without a call after which the member counts as blocked. */
const BLOCKED_TICKS = 3;
/** The share of time that counts while renewals wait. It is not zero, so that every lease ends. */
const WAITING_RATE = 0.1;

/** Leases that may expire within the same second after a change of leader (etcd's value). */
export const PROMOTED_EXPIRIES_PER_SECOND = 750;

/** The longest time to live, in seconds (etcd's value). */
export const TTL_SECONDS_MAX = 9_000_000_000;
/** How often the shell asks for expired leases, in milliseconds (etcd's value). */
export const EXPIRY_INTERVAL_MS = 500;
/** Maximum number of expired leases returned at once: half of what etcd revokes per second. */
export const EXPIRED_PER_INTERVAL_MAX = 500;

export interface LessorOptions {
  /** Minimum time to live, see `minTtlSeconds`. */
  readonly minTtlSeconds: number;
  /** The election timeout, in milliseconds: a new leader adds it to every lease. */
  readonly promotionExtensionMs: number;
  /** An expired lease that still exists after this time is returned again, in milliseconds. */
  readonly retryMs: number;
  /** Whether the remaining time of long leases is recorded in the log. */
  readonly checkpoints: boolean;
  /**
   * Whether checkpoints are stored in the lease's row although older members of the cluster do not
   * do so.
   */
  readonly persistCheckpoints: boolean;
  /**
   * The interval of `tick`, in milliseconds. After three intervals without a call, this member
   * counts as blocked; infinite if nothing calls `tick`.
   */
  readonly tickMs: number;
  /** Called with the TTL of each grant, in seconds. */
  readonly granted: (ttlSeconds: number) => void;
}

const DEFAULTS: LessorOptions = {
  minTtlSeconds: 2,
  promotionExtensionMs: 1000,
  retryMs: 7000,
  checkpoints: false,
  persistCheckpoints: false,
  tickMs: Number.POSITIVE_INFINITY,
  granted: () => {},
};

export type Renewal =
  | { readonly kind: "renewed"; readonly ttlSeconds: number }
  | { readonly kind: "notFound" }
  /** Expired and being revoked: the outcome of that decides the answer. */
  | { readonly kind: "expired" }
  | { readonly kind: "notPrimary" };

/** The minimum time to live that a member grants: one and a half election timeouts. */
export function minTtlSeconds(electionTicks: number, tickMs: number): number {
  // etcd 3.7.4 halves in whole ticks (server/etcdserver/server.go).
  return Math.ceil((Math.floor((3 * electionTicks) / 2) * tickMs) / 1000);
}

/** The leases of one member and, while it leads, their expiries. Times are monotonic. */
export class Lessor {
  readonly counters = { granted: 0, revoked: 0, renewed: 0 };
  readonly #backend: Backend;
  readonly #options: LessorOptions;
  readonly #leases = new Map<bigint, Lease>();
  readonly #looks = new ExpiryQueue<LeaseTimer>();
  readonly #notes = new CheckpointSchedule();
  readonly #clock: ServingClock;
  #isPrimary = false;
  #isTiming = false;

  /** Reads all rows of `lease`, and none of the key space. */
  constructor(backend: Backend, options: Partial<LessorOptions> = {}) {
    this.#backend = backend;
    this.#options = { ...DEFAULTS, ...options };
    this.#clock = new ServingClock(this.#options.tickMs);
    this.#read();
  }

  /** Adopts rows that have replaced the previous ones. */
  reload(): void {
    this.demote();
    this.#leases.clear();
    this.#read();
  }

  #read(): void {
    this.#backend.forEach("lease", (_key, row) => {
      const lease = decodeLease(row, this.#options.minTtlSeconds);
      this.#leases.set(lease.id, lease);
    });
  }

  /** Whether this member leads and so measures the time of leases. */
  get isPrimary(): boolean {
    return this.#isPrimary;
  }

  /** Whether `promote` has started the time of all leases. */
  get isTiming(): boolean {
    return this.#isTiming;
  }

  get size(): number {
    return this.#leases.size;
  }

  has(id: bigint): boolean {
    return this.#leases.has(id);
  }

  get(id: bigint): Readonly<Lease> | undefined {
    return this.#leases.get(id);
  }

  /** All leases, by expiry; in order of their grants if equal. */
  ids(): bigint[] {
    const order = [...this.#leases.values()].sort((a, b) => compare(a.expiryMs, b.expiryMs));
    return order.map((lease) => lease.id);
  }

  // Changes from the log. The same on every member, except for the time.

  grant(id: bigint, ttlSeconds: number, nowMs: number): Readonly<Lease> | LeaseRefusal {
    if (id === 0n) return "leaseNotFound";
    if (ttlSeconds > TTL_SECONDS_MAX) return "leaseTtlTooLarge";
    if (this.#leases.has(id)) return "leaseExists";
    const lease = new Lease(id, Math.max(ttlSeconds, this.#options.minTtlSeconds), 0);
    this.#leases.set(id, lease);
    this.#store(lease);
    if (this.#isTiming) this.#start(lease, nowMs);
    this.counters.granted++;
    this.#options.granted(lease.ttl);
    return lease;
  }

  /** Removes an existing lease; the caller deletes its keys. */
  revoke(id: bigint): void {
    const lease = this.#leases.get(id);
    if (lease === undefined) return;
    this.#leases.delete(id);
    this.#looks.remove(lease.look);
    this.#notes.forget(lease);
    this.#backend.delete("lease", leaseKey(id), "present");
    this.counters.revoked++;
  }

  /** Records the remaining time of a lease; 0 for its full time. `persist`: in its row too. */
  checkpoint({ id, remainingTtl }: Checkpoint, nowMs: number, persist: boolean): void {
    const lease = this.#leases.get(id);
    if (lease === undefined) return;
    lease.remainingTtl = Math.max(remainingTtl, 0);
    if (persist || this.#options.persistCheckpoints) this.#store(lease);
    if (this.#isTiming) this.#plan(lease, nowMs);
  }

  // Time, which only a leader measures.

  /** This member is running; `areRenewalsWaiting` if it cannot serve those that have arrived. */
  tick(nowMs: number, areRenewalsWaiting = false, isSilent = false): void {
    this.#clock.observe(nowMs);
    this.#clock.areRenewalsWaiting = areRenewalsWaiting;
    this.#clock.isSilent = isSilent;
  }

  /**
   * The time until a lease expires, in milliseconds. Past its TTL, it gets back the time in which
   * this member could not serve renewals, up to an election timeout in which it can.
   */
  #leftMs(lease: Lease, nowMs: number): number {
    const clock = this.#clock;
    clock.observe(nowMs);
    const leftMs = lease.expiryMs - nowMs;
    if (leftMs > 0 || clock.lostMs === lease.lostMs) return leftMs;
    const owedMs = clock.lostMs - lease.lostMs + leftMs;
    lease.graceEndMs ??= clock.servedMs + Math.min(owedMs, this.#options.promotionExtensionMs);
    return lease.graceEndMs - clock.servedMs;
  }

  /** The seconds that a lease has left for certain, with fractions; negative after its expiry. */
  remaining(lease: Readonly<Lease>, nowMs: number): number {
    const seconds = lease.remaining(nowMs);
    return seconds > 0 || this.isExpired(lease.id, nowMs) ? seconds : 0;
  }

  /** This member leads. It renews leases, but none expires unrenewed until `promote`. */
  lead(): void {
    this.#isPrimary = true;
  }

  /** This leader has applied all earlier entries: every lease's time restarts, with some extra. */
  promote(nowMs: number): void {
    if (this.#isTiming) return;
    this.#isPrimary = true;
    this.#isTiming = true;
    this.#clock.observe(nowMs);
    for (const lease of this.#leases.values()) {
      lease.refresh(nowMs, this.#options.promotionExtensionMs, this.#clock.lostMs);
    }
    spreadExpiries(this.#leases.values());
    for (const lease of this.#leases.values()) {
      this.#looks.set(lease.look, lease.expiryMs);
      this.#plan(lease, nowMs);
    }
  }

  /** Another member leads, or none: no lease expires here. */
  demote(): void {
    if (!this.#isPrimary) return;
    this.#isPrimary = false;
    this.#isTiming = false;
    this.#looks.clear();
    this.#notes.clear();
    for (const lease of this.#leases.values()) lease.expiryMs = FOREVER;
  }

  /** Renews a lease. The caller has checked that this member still leads. */
  renew(id: bigint, nowMs: number): Renewal {
    if (!this.#isPrimary) return { kind: "notPrimary" };
    const lease = this.#leases.get(id);
    if (lease === undefined) return { kind: "notFound" };
    if (this.#leftMs(lease, nowMs) <= 0) return { kind: "expired" };
    lease.remainingTtl = 0;
    this.#start(lease, nowMs);
    this.counters.renewed++;
    return { kind: "renewed", ttlSeconds: lease.ttl };
  }

  /** Whether a checkpoint of 0 has to be committed before the lease is renewed. */
  mustClear(id: bigint): boolean {
    return this.#options.checkpoints && (this.#leases.get(id)?.remainingTtl ?? 0) > 0;
  }

  isExpired(id: bigint, nowMs: number): boolean {
    const lease = this.#leases.get(id);
    return this.#isPrimary && lease !== undefined && this.#leftMs(lease, nowMs) <= 0;
  }

  /**
   * Expired leases to revoke, a limited number. Called on an interval; a lease is returned again if
   * it still exists after the retry time.
   */
  takeExpired(nowMs: number): bigint[] {
    const expired: bigint[] = [];
    while (expired.length < EXPIRED_PER_INTERVAL_MAX) {
      const timer = this.#looks.firstDue(nowMs);
      if (timer === undefined) break;
      const leftMs = this.#leftMs(timer.lease, nowMs);
      this.#looks.set(timer, nowMs + (leftMs > 0 ? Math.ceil(leftMs) : this.#options.retryMs));
      if (leftMs <= 0) expired.push(timer.lease.id);
    }
    return expired;
  }

  /** Checkpoints to propose now, up to one batch; none if they are disabled. */
  takeCheckpoints(nowMs: number): Checkpoint[] {
    return this.#notes.takeDue(nowMs);
  }

  #start(lease: Lease, nowMs: number): void {
    this.#clock.observe(nowMs);
    lease.refresh(nowMs, 0, this.#clock.lostMs);
    this.#looks.set(lease.look, lease.expiryMs);
    this.#plan(lease, nowMs);
  }

  #plan(lease: Lease, nowMs: number): void {
    if (this.#options.checkpoints) this.#notes.plan(lease, nowMs);
  }

  #store(lease: Lease): void {
    this.#backend.put("lease", leaseKey(lease.id), encodeLease(lease));
  }
}

function compare(a: number, b: number): number {
  return a === b ? 0 : a - b;
}

/**
 * Spreads leases that a new leader has just refreshed, so that they do not all expire at once: in
 * order of their expiry, no more than the permitted number end within the same second. None expires
 * earlier than before.
 */
function spreadExpiries(leases: Iterable<Lease>): void {
  const order = [...leases].sort((a, b) => a.expiryMs - b.expiryMs);
  for (let at = PROMOTED_EXPIRIES_PER_SECOND; at < order.length; at++) {
    const [before, lease] = [order[at - PROMOTED_EXPIRIES_PER_SECOND], order[at]];
    if (before === undefined || lease === undefined) return;
    lease.expiryMs = Math.max(lease.expiryMs, before.expiryMs + 1000);
  }
}

/** Measures the time in which a leader could not serve renewals. */
class ServingClock {
  /** The sum of that time, in milliseconds. */
  lostMs = 0;
  /** Whether renewals have arrived that the leader cannot serve. */
  areRenewalsWaiting = false;
  /** Whether the leader sends no heartbeats, so that it can neither renew nor revoke a lease. */
  isSilent = false;
  readonly #tickMs: number;
  #seenMs = Number.NaN;

  constructor(tickMs: number) {
    this.#tickMs = tickMs;
  }

  /** The monotonic time of the latest `observe`, without the lost time. It never decreases. */
  get servedMs(): number {
    return this.#seenMs - this.lostMs;
  }

  /** The member is running. A block of any length counts as one tick. */
  observe(nowMs: number): void {
    const gapMs = nowMs - this.#seenMs;
    // Entries carry the time at which their slice began, which may be older.
    if (gapMs < 0) return;
    if (gapMs > BLOCKED_TICKS * this.#tickMs) this.lostMs += gapMs - this.#tickMs;
    else if (this.isSilent && gapMs > 0) this.lostMs += gapMs;
    else if (this.areRenewalsWaiting && gapMs > 0) this.lostMs += gapMs * (1 - WAITING_RATE);
    this.#seenMs = nowMs;
  }
}
