// SPDX-License-Identifier: Apache-2.0
//
// Fills the change log from one member, until that connection fails.

import { KVService, LeaseService } from "../../api/gen/etcdserverpb.ts";
import { GrpcCode, rpcErrors } from "../../api/rpc-errors.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { pause, type Timers } from "../../base/contracts/timers.ts";
import { asError } from "../../base/error-text.ts";
import type { Client } from "../../client/index.ts";
import { isRpcError, RpcError, WATCH_BACKLOG_MAX } from "../../client/index.ts";
import { isBumped } from "../../core/archive/index.ts";
import { AuthProbe } from "./auth-probe.ts";
import type { ChangeLog } from "./change-log.ts";
import { headOf, isDenial, OtherHistory, type Source, soon, ZERO } from "./connect.ts";
import type { DigestNotes } from "./digest-notes.ts";
import {
  CHECK_MS,
  ENDED_TTL,
  LARGE_BACKLOG,
  LEASE_LOOKUPS_MAX,
  LEASES_MAX,
  PENDING_BYTES_MAX,
  PREVIOUS_LOOKUPS,
  STALLED_WATCHES_MAX,
  UNKNOWN_TTL,
} from "./limits.ts";
import { RenewedWatch } from "./renewed-watch.ts";
import type { Revision } from "./watch-batch.ts";
import { leasesOf } from "./watch-batch.ts";
import type { WitnessFile } from "./witness-file.ts";

const CALLER = "record/feed.ts";

/** A linearizable read: all writes that were acknowledged when it began are at or below its revision. */
export interface Read {
  readonly unixMs: number;
  readonly monotonicMs: number;
  readonly revision: number;
}

/** What outlasts a connection. */
export interface FeedState {
  /** The last compaction that this process has logged. */
  compacted: number;
  /** Watches in a row that have expired without the next revision. */
  stalledWatches: number;
  /** Why the next connection must skip to the present, if so. */
  skipReason: string | undefined;
  /** A revision that may be the one that the member could not send, and is not asked for again. */
  avoided: number;
}

export interface FeedOptions {
  readonly source: Source;
  readonly log: ChangeLog;
  readonly witnesses: WitnessFile;
  readonly state: FeedState;
  readonly notes: DigestNotes;
  /** The log has new entries. */
  readonly added: () => void;
  /** The log has skipped the revisions after this one. */
  readonly skipped: (afterRevision: number, reason: string) => void;
  /** The log has reached the revision of this read. */
  readonly reached: (read: Read) => void;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly timers: Timers;
}

export class Feed {
  /** Whether the member's history is known to continue the log. */
  isVerified = false;
  readonly #options: FeedOptions;
  readonly #ttls = new LeaseTtls();
  readonly #auth: AuthProbe;
  readonly #ended = Promise.withResolvers<Error>();
  #isOver = false;
  /** The reads whose revision the log has not reached, oldest first. A watch's deadline limits them. */
  #reads: Read[] = [];
  #pending = { revisions: [] as Revision[], bytes: 0 };
  #writing: Promise<void> | undefined;
  /** A compaction, and a revision that the cluster had after it. */
  #compaction: { readonly revision: number; readonly after: number } | undefined;

  constructor(options: FeedOptions) {
    this.#options = options;
    this.#auth = new AuthProbe(options.source, options.clock);
  }

  /** Returns why the feed has ended. The log gets no entries after that, and the client is closed. */
  async run(): Promise<Error> {
    const following = this.#follow().catch((error: unknown) => this.end(error));
    const cause = await this.#ended.promise;
    await following;
    await this.#writing;
    // The last events may be from after authentication was enabled.
    if (isDenial(cause)) this.#raiseTerm(await this.#auth.termAfter(this.#options.log.term));
    this.#auth.close();
    return cause;
  }

  end(cause: unknown): void {
    this.#isOver = true;
    this.#ended.resolve(asError(cause));
    this.#options.source.client.close();
  }

  async #follow(): Promise<void> {
    const { source, log, state, clock } = this.#options;
    const watch = new RenewedWatch(source.client, await this.#firstRevision(), clock);
    const { revision: revisionAtStart } = log;
    this.#repeat(() => this.#read().then(() => watch.renew()));
    this.#repeat(() => this.#checkCompaction());
    this.#repeat(() => this.#checkAuth());
    try {
      while (!this.#isOver) {
        const { revisions, bytes } = await watch.read();
        for (const revision of revisions) this.#pending.revisions.push(revision);
        this.#pending.bytes += bytes;
        this.#writing ??= this.#writePending();
        if (this.#pending.bytes > PENDING_BYTES_MAX) await this.#writing;
      }
    } catch (error) {
      const code = error instanceof RpcError ? error.code : undefined;
      if (code === GrpcCode.resourceExhausted && /larger than max/.test(asError(error).message)) {
        state.skipReason = "a response of the watch was too large; raise --max-recv-bytes";
        throw new Error(state.skipReason);
      }
      if (log.revision > revisionAtStart || this.#reads.length === 0) state.stalledWatches = 0;
      else if (code === GrpcCode.deadlineExceeded && ++state.stalledWatches >= STALLED_WATCHES_MAX)
        state.skipReason = "the member does not send the next revision in time";
      throw error;
    }
  }

  /** Leaves a gap if the member cannot send the backlog, or should not. */
  async #firstRevision(): Promise<number> {
    const { source, log, state, witnesses } = this.#options;
    const head = await this.#read();
    // Authentication is checked before the backlog is read, since its writes may follow a change of
    // users or roles.
    await this.#checkAuth();
    const oldest = await oldestRevision(source.client, 1, head);
    const reason =
      head - log.revision > WATCH_BACKLOG_MAX
        ? `they are more than ${WATCH_BACKLOG_MAX}, and sending them would stall etcd's writes`
        : oldest > log.revision
          ? "the cluster has compacted them"
          : state.skipReason;
    const skips = reason !== undefined && head > log.revision;
    if (skips) {
      witnesses.markUnconfirmed();
      this.#skipTo(head, reason);
    }
    const backlog = head - log.revision;
    if (backlog > LARGE_BACKLOG.revisions && source.dbSize > LARGE_BACKLOG.dbSize) {
      const text =
        "reading a backlog; if its revisions are large, etcd delays its writes meanwhile";
      this.#options.logger.log("warn", CALLER, text, { revisions: backlog });
    }
    if (state.skipReason !== undefined) state.avoided = log.revision;
    Object.assign(state, { skipReason: undefined }, skips && { stalledWatches: 0 });
    // The last revision is read again, to compare it. Old releases omit the deletes of a compacted one.
    const repeats = log.revision > oldest && log.revision !== state.avoided;
    this.isVerified = !repeats || !log.knowsLastRevision;
    this.#reportReads();
    return repeats ? log.revision : log.revision + 1;
  }

  #repeat(check: () => Promise<void>): void {
    const loop = async (): Promise<void> => {
      for (;;) {
        await pause(this.#options.timers, CHECK_MS);
        if (this.#isOver) return;
        await check();
      }
    };
    loop().catch((error: unknown) => this.end(error));
  }

  /** Returns the cluster's revision. */
  async #read(): Promise<number> {
    const { source, log, clock } = this.#options;
    const began = { unixMs: clock.unixMs(), monotonicMs: clock.monotonicMs() };
    const known = log.revision;
    const { clusterId, revision } = await headOf(source.client);
    if (clusterId !== log.identity.clusterId)
      throw new OtherHistory(`it has the ID ${clusterId.toString(16)}`);
    if (revision < known)
      throw new OtherHistory(`it is at revision ${revision}, and was at ${known}`);
    if (isBumped(known, revision))
      throw new OtherHistory(`its revision was bumped from ${known} to ${revision}`);
    this.#reads.push({ ...began, revision });
    this.#reportReads();
    if (this.isVerified && revision - log.revision > WATCH_BACKLOG_MAX)
      throw new Error(`the watch is ${revision - log.revision} revisions behind`);
    return revision;
  }

  #reportReads(): void {
    const { log, reached } = this.#options;
    if (!this.isVerified) return;
    const count = this.#reads.findLastIndex(({ revision }) => revision <= log.revision) + 1;
    const read = this.#reads.splice(0, count).at(-1);
    if (read !== undefined) reached(read);
  }

  /** A compaction enters the log late, never early, so that a restore has all history of its target. */
  async #checkCompaction(): Promise<void> {
    const { source, log, state, added } = this.#options;
    if (!this.isVerified) return;
    if (this.#compaction === undefined) {
      const revision = await oldestRevision(source.client, state.compacted, log.revision);
      if (revision <= state.compacted) return;
      this.#compaction = { revision, after: (await headOf(source.client)).revision };
    }
    if (this.#isOver || log.revision < this.#compaction.after) return;
    state.compacted = this.#compaction.revision;
    this.#compaction = undefined;
    log.compact(state.compacted);
    added();
  }

  async #checkAuth(): Promise<void> {
    const term = await this.#auth.termAfter(this.#options.log.term);
    if (!this.#isOver) this.#raiseTerm(term);
  }

  #raiseTerm(term: number): void {
    const { log, added } = this.#options;
    if (term === log.term) return;
    log.raiseTerm(term);
    added();
  }

  /** Events that arrive during a lookup of leases share the next one. Never rejects. */
  async #writePending(): Promise<void> {
    try {
      while (this.#pending.revisions.length > 0) {
        const { revisions } = this.#pending;
        this.#pending = { revisions: [], bytes: 0 };
        const [ttlOf, notes] = await Promise.all([
          this.#ttls.lookUp(this.#options.source.client, revisions),
          this.#notesOf(revisions),
        ]);
        // The lookups may have failed with the connection. The next one reads these events again.
        if (this.#isOver) return;
        this.#write(revisions, ttlOf, notes);
      }
    } catch (error) {
      this.end(error);
    } finally {
      this.#writing = undefined;
    }
  }

  #notesOf(revisions: readonly Revision[]): Promise<Map<number, Uint8Array>> {
    const { source, notes } = this.#options;
    const options = { ...soon(), deadlineMs: Date.now() + PREVIOUS_LOOKUPS.ms };
    return notes.of(revisions, async (key, revision) => {
      const request = { key, revision, serializable: true };
      return (await source.client.call(KVService.range, request, options)).kvs[0];
    });
  }

  #write(
    revisions: readonly Revision[],
    ttlOf: (lease: bigint) => number,
    notes: ReadonlyMap<number, Uint8Array>,
  ): void {
    const { log, witnesses, added } = this.#options;
    for (const { number: revision, events } of revisions) {
      // Every revision has an event, so one that is lost shows.
      if (revision > log.revision + Number(this.isVerified))
        this.#skipTo(revision, "the member's watch has omitted some of them");
      if (revision > log.revision) log.add(events, ttlOf, notes.get(revision));
      else if (!log.matchLast(events))
        throw new OtherHistory(`it has other changes at revision ${revision}`);
      witnesses.add(revision, events);
      this.isVerified = true;
    }
    added();
    this.#reportReads();
  }

  #skipTo(revision: number, reason: string): void {
    const { log, skipped } = this.#options;
    const after = log.revision;
    log.skipTo(revision);
    skipped(after, reason);
  }
}

/** An event has only the ID of its lease, and a replay must grant that lease. */
class LeaseTtls {
  readonly #granted = new Map<bigint, number>();

  /** Returns the TTL in seconds for the leases of these revisions. Never rejects. */
  async lookUp(client: Client, revisions: readonly Revision[]): Promise<(lease: bigint) => number> {
    const granted = this.#granted;
    if (granted.size > LEASES_MAX) granted.clear();
    const ids = new Set(revisions.flatMap(({ events }) => [...leasesOf(events)]));
    const unknown = [...ids].filter((id) => !granted.has(id));
    const ended = new Set<bigint>();
    const options = { ...soon(), repeatable: true };
    const work = async (): Promise<void> => {
      for (let ID = unknown.pop(); ID !== undefined; ID = unknown.pop()) {
        const { grantedTTL } = await client.call(LeaseService.leaseTimeToLive, { ID }, options);
        if (grantedTTL > 0) granted.set(ID, Number(grantedTTL));
        else ended.add(ID);
      }
    };
    await Promise.allSettled(
      Array.from({ length: Math.min(unknown.length, LEASE_LOOKUPS_MAX) }, work),
    );
    return (lease) => granted.get(lease) ?? (ended.has(lease) ? ENDED_TTL : UNKNOWN_TTL);
  }
}

/**
 * The member's compacted revision, within these limits; one read if it is still `low`. A watch from
 * revision 1 would tell too, but reads the whole store of a member that was never compacted.
 */
async function oldestRevision(client: Client, low: number, high: number): Promise<number> {
  if (low >= high || !(await isCompacted(client, low))) return low;
  let [compacted, kept] = [low, high];
  while (kept - compacted > 1) {
    const middle = compacted + Math.floor((kept - compacted) / 2);
    if (await isCompacted(client, middle)) compacted = middle;
    else kept = middle;
  }
  return kept;
}

async function isCompacted(client: Client, revision: number): Promise<boolean> {
  try {
    const request = { key: ZERO, countOnly: true, serializable: true, revision };
    await client.call(KVService.range, request, soon());
    return false;
  } catch (error) {
    if (isRpcError(error, rpcErrors.compacted)) return true;
    throw error;
  }
}
