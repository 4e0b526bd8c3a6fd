// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { errorText } from "../../../base/error-text.ts";
import {
  KEYS_WITHHELD,
  OBSERVER_PROBLEMS,
  type ObserverProblem,
  usesClientTls,
} from "../../../base/observer.ts";
import { siBytes } from "../../../base/si-bytes.ts";
import {
  CHECK_MS,
  equalAfterGap,
  RestorableTime,
  UNLISTED_CHECKS,
  UNREACHABLE_MS,
} from "../../../core/observer/index.ts";
import { countKeysV2 } from "../../../core/snap/index.ts";
import { markLostEntries } from "../../../member/index.ts";
import { anonymousBytes, descendantBytes } from "../../../platform/memory.ts";
import { fetchCluster, hexId } from "../../peers/index.ts";
import type { Assembly } from "../assembly.ts";
import { readLinearizably } from "../backups.ts";
import { Comparisons } from "./comparisons.ts";
import { EvidenceFile } from "./evidence-file.ts";
import { isVoter } from "./snapshot-pacing.ts";

const CALLER = "observer/observer.ts";
/** A problem that lasts is logged again at this interval. */
const REPEAT_MS = 60_000;
const KINDS = Object.keys(OBSERVER_PROBLEMS) as ObserverProblem[];
const AFTER_RESTORE =
  "The backups stay usable. To observe the cluster again, remove this member if it is listed, and move the directory member in its data directory aside, since it can have writes that the backups lack";

/** The checks of an observer, and their results in its log, metrics and health. */
export class Observer {
  readonly #assembly: Assembly;
  readonly #evidence: EvidenceFile;
  readonly #restorable = new RestorableTime();
  /** The current problems, and when each was last logged. All times are monotonic. */
  readonly #problems = new Map<ObserverProblem, number>();
  /** When the last successful linearizable read began. */
  #currentMs: number;
  #reachedMs: number;
  #unlistedChecks = 0;
  #progress = "";

  constructor(assembly: Assembly) {
    this.#assembly = assembly;
    this.#evidence = new EvidenceFile(assembly);
    this.#currentMs = assembly.clock.monotonicMs();
    this.#reachedMs = this.#currentMs;
    assembly.cleanup.add(() => this.#evidence.save());
    const comparisons = new Comparisons(assembly, this.#evidence);
    assembly.applyListeners.push((request, result) => {
      if (request.kind === "v2Keys") this.#discardedV2Write();
      if (
        request.kind === "compaction" &&
        result.kind === "error" &&
        result.error === "futureRevision"
      )
        comparisons.compactionFailed(request.compaction.revision);
    });
    const { peers, config, state, logger } = assembly;
    if (peers.pacing !== undefined) peers.pacing.onV2Store = (data) => this.#checkV2Store(data);
    if (!config.hasClientPolicy && usesClientTls(state.membership.members()))
      logger.log("warn", CALLER, `this observer serves no keys or snapshots, ${KEYS_WITHHELD}`);
    this.#repeat(() => this.#checkLog());
    this.#repeat(() => this.#read());
    this.#repeat(() => comparisons.check());
    this.#repeat(async () => {
      this.#reportProblems();
      this.#reportProgress();
      this.#measure();
    });
    this.#collectMetrics();
  }

  /** A Raft snapshot has replaced the data. */
  onRestored(): void {
    const { currentRevision, compactRevision } = this.#assembly.engines.store;
    const equal = equalAfterGap(this.#evidence.current, this.#assembly.clock.unixMs());
    this.#evidence.save({
      equal,
      equalRevision: undefined,
      copiedRevision: currentRevision,
      comparedRevision: compactRevision,
    });
  }

  #checkV2Store(data: Uint8Array): void {
    try {
      if (countKeysV2(data) > 0) this.#discardedV2Write();
    } catch (error) {
      // A snapshot needs no v2 store.
      if (!(error instanceof SyntaxError)) throw error;
    }
  }

  #discardedV2Write(): void {
    const { clock, logger } = this.#assembly;
    const nowMs = clock.unixMs();
    if (Math.abs(nowMs - (this.#evidence.current.v2WriteMs ?? 0)) < REPEAT_MS) return;
    this.#evidence.save({ v2WriteMs: nowMs });
    const fields = { "next-step": "move its client to API v3 before a restore or a migration" };
    logger.log("warn", CALLER, "discarded a write of API v2; the backups lack it", fields);
  }

  #repeat(check: () => Promise<void>): void {
    const { timers, logger, cleanup } = this.#assembly;
    let running: Promise<void> | undefined;
    const failed = (error: unknown): void =>
      logger.log("warn", CALLER, "a check of the observer failed", { error: errorText(error) });
    const run = (): void => {
      if (running !== undefined) return;
      running = check()
        .catch(failed)
        .then(() => {
          running = undefined;
        });
    };
    cleanup.add(timers.every(CHECK_MS, run));
  }

  /** Stops the observer if the cluster has gone on without it. */
  async #checkLog(): Promise<void> {
    const { engines, member, disk, paths } = this.#assembly;
    if (engines.replica.observer?.hasForked) {
      const text = `the cluster's log does not continue this observer's: the voters were rolled back or forced into a new cluster. ${AFTER_RESTORE}`;
      member.fail(new Error(text));
      return markLostEntries(disk, paths, text);
    }
    const isUnlisted = member.loop.status().leader === 0n && (await this.#isUnlisted());
    this.#unlistedChecks = isUnlisted ? this.#unlistedChecks + 1 : 0;
    if (this.#unlistedChecks < UNLISTED_CHECKS) return;
    const text = `no voter lists this observer: it was removed, or the cluster was restored or replaced. ${AFTER_RESTORE}`;
    member.fail(new Error(text));
  }

  async #isUnlisted(): Promise<boolean> {
    const { client, state } = this.#assembly;
    if (isVoter(this.#assembly)) return false;
    const voters = state.membership.members().filter(({ isLearner }) => !isLearner);
    const asked = voters.map(({ peerUrls }) => fetchCluster(client, peerUrls, CHECK_MS, () => {}));
    const listed = (await Promise.all(asked)).flatMap((cluster) => cluster?.members ?? []);
    return listed.length > 0 && !listed.some(({ id }) => id === state.identity.memberId);
  }

  async #read(): Promise<void> {
    const { clock, peers } = this.#assembly;
    const [beganMs, unixMs] = [clock.monotonicMs(), clock.unixMs()];
    const position = await readLinearizably(this.#assembly);
    if (position === undefined) return;
    this.#currentMs = beganMs;
    this.#restorable.add({ unixMs, index: position.index });
    this.#restorableMs();
    await peers.pacing?.reset();
  }

  #restorableMs(): number {
    const { archive, backupIndex } = this.#assembly.backupStatus;
    return this.#restorable.update({ ...archive, backupIndex });
  }

  #reportProblems(): void {
    const { member, peers, engines, fileWatch, health, clock, logger } = this.#assembly;
    const { transport } = peers.links;
    const { leader, isLeader } = member.loop.status();
    const nowMs = clock.monotonicMs();
    if (leader === 0n ? transport.connectedPeers > 0 : isLeader || transport.isConnected(leader))
      this.#reachedMs = nowMs;
    const found: Record<ObserverProblem, boolean> = {
      voter: isVoter(this.#assembly),
      unreachable: nowMs - this.#reachedMs >= UNREACHABLE_MS,
      different: this.#evidence.current.differs,
      quota: !engines.quota.hasRoomFor(1),
      disk: fileWatch.isFull,
    };
    health.problem = undefined;
    for (const kind of KINDS) {
      if (!found[kind]) {
        this.#problems.delete(kind);
        continue;
      }
      const [text, remedy] = OBSERVER_PROBLEMS[kind];
      health.problem ??= `the observer ${text}`;
      if (nowMs - (this.#problems.get(kind) ?? -Infinity) < REPEAT_MS) continue;
      this.#problems.set(kind, nowMs);
      const fields = { "local-member-id": hexId(member.loop.memberId), "next-step": remedy };
      logger.log("error", CALLER, `the observer ${text}`, fields);
    }
  }

  /** The first copy has ended when the observer has applied its own name. */
  #reportProgress(): void {
    const { state, peers, engines, fileWatch, logger } = this.#assembly;
    if (state.membership.member(state.identity.memberId)?.name) return;
    const progress = fileWatch.isReceiving()
      ? `${siBytes(peers.pacing?.receivedBytes ?? 0)} received`
      : `at revision ${engines.store.currentRevision}`;
    if (progress !== this.#progress)
      logger.log("info", CALLER, "copying the cluster's data", { progress });
    this.#progress = progress;
  }

  #measure(): void {
    const { disk, paths, backend } = this.#assembly;
    const { current } = this.#evidence;
    const wal = disk.list(paths.wal).map((name) => disk.stat(join(paths.wal, name))?.size ?? 0);
    const diskBytes = wal.reduce((sum, bytes) => sum + bytes, backend.fileUsage.fileBytes);
    const peakBytes = {
      memory: Math.max(current.peakBytes.memory, (anonymousBytes() ?? 0) + descendantBytes()),
      disk: Math.max(current.peakBytes.disk, diskBytes),
    };
    this.#evidence.current = { ...current, peakBytes };
  }

  #collectMetrics(): void {
    const { metrics, config, clock } = this.#assembly;
    const now = () => this.#evidence.current;
    const lagMs = (): number => Math.max(clock.monotonicMs() - this.#currentMs - CHECK_MS, 0);
    metrics.collect("etcdx_observer_lag_seconds", () => lagMs() / 1000);
    if (config.backups?.archiveIntervalMs !== undefined)
      metrics.collect("etcdx_observer_restorable_seconds", () => this.#restorableMs() / 1000);
    metrics.collect("etcdx_observer_equal_revisions", () => now().equal.revisions);
    metrics.collect(
      "etcdx_observer_equal_seconds",
      () => Math.max(now().equal.untilMs - now().equal.sinceMs, 0) / 1000,
    );
    metrics.collect("etcdx_observer_last_equal_revision", () => now().equalRevision ?? 0);
    metrics.collect("etcdx_observer_last_equal_seconds", () =>
      now().equalRevision ? now().equal.untilMs / 1000 : 0,
    );
    metrics.collect("etcdx_observer_last_v2_write_seconds", () => (now().v2WriteMs ?? 0) / 1000);
    metrics.collectEach("etcdx_observer_comparisons_total", (emit) => {
      for (const [result, count] of Object.entries(now().comparisons)) emit(count, result);
    });
    metrics.collectEach("etcdx_observer_odd_voter", (emit) => {
      for (const name of new Set(now().oddVoters)) emit(1, name);
    });
    metrics.collectEach("etcdx_observer_problem", (emit) => {
      for (const kind of KINDS) emit(Number(this.#problems.has(kind)), kind);
    });
    metrics.collectEach("etcdx_observer_peak_bytes", (emit) => {
      for (const [resource, bytes] of Object.entries(now().peakBytes)) emit(bytes, resource);
    });
  }
}
