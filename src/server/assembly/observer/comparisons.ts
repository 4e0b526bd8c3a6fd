// SPDX-License-Identifier: Apache-2.0
//
// A voter keeps the hashes of its last compactions in memory. If it lacks that of the newest, because it
// has restarted or is still compacting, a request makes it read its whole store, which delays its writes.
// For an earlier compaction it only returns an error.

import type { StoredHash } from "../../../core/mvcc/index.ts";
import {
  compareHashes,
  comparisonDelayMs,
  PENDING_COMPARISONS_MAX,
  withComparison,
} from "../../../core/observer/index.ts";
import { fetchHash } from "../../peers/index.ts";
import type { Assembly } from "../assembly.ts";
import { readLinearizably } from "../backups.ts";
import type { EvidenceFile } from "./evidence-file.ts";

const CALLER = "observer/comparisons.ts";

/** Compares the hash of each compaction with the voters', once. */
export class Comparisons {
  readonly #assembly: Assembly;
  readonly #evidence: EvidenceFile;
  /** In ascending order, with the monotonic times at which they were noticed. */
  readonly #pending: { readonly revision: number; readonly atMs: number }[] = [];
  #noticedRevision = 0;
  #scans = 0;
  /** A compaction that was at a future revision for the observer, and is not examined yet. */
  #failed: { readonly revision: number; readonly atMs: number } | undefined;

  constructor(assembly: Assembly, evidence: EvidenceFile) {
    this.#assembly = assembly;
    this.#evidence = evidence;
  }

  /** Either the client has named a wrong revision, or the observer has rejected a write that the voters applied. */
  compactionFailed(revision: number): void {
    this.#failed = { revision, atMs: this.#failed?.atMs ?? this.#assembly.clock.monotonicMs() };
  }

  /** Makes the comparisons that are due; one call at a time. */
  async check(): Promise<void> {
    const { engines, backend, clock } = this.#assembly;
    const { store } = engines;
    this.#notice();
    await this.#compareRevisions();
    for (const { revision, atMs } of [...this.#pending]) {
      const own = store.compactionHashes().find(({ hashRevision }) => hashRevision === revision);
      const isNewest = revision === store.compactRevision;
      const revisions = revision - (own?.compactRevision ?? revision);
      const scans = isNewest ? this.#scans : 0;
      const delayMs = comparisonDelayMs(store.keyCount + revisions, backend.dataBytes, scans);
      const isEarly = own ? clock.monotonicMs() < atMs + delayMs : store.isCompacting;
      if (isEarly && this.#pending.length < PENDING_COMPARISONS_MAX) return;
      this.#pending.shift();
      const voters = own ? await this.#askVoters(own, isNewest ? atMs : Infinity) : [];
      this.#record(revision, compareHashes(own?.hash, voters));
    }
  }

  /** A linearizable read includes all that a voter had applied before, so it must reach that voter's revision. */
  async #compareRevisions(): Promise<void> {
    const { client, config, state, engines, backend, clock } = this.#assembly;
    const delayMs = comparisonDelayMs(engines.store.keyCount, backend.dataBytes, this.#scans);
    // An earlier compaction that is compared later would end the problem.
    if (
      !this.#failed ||
      this.#pending.length > 0 ||
      clock.monotonicMs() < this.#failed.atMs + delayMs
    )
      return;
    const { revision } = this.#failed;
    this.#failed = undefined;
    const question = { ...state.identity, revision, timeoutMs: config.requestTimeoutMs };
    for (const { peerUrls, isLearner } of state.membership.members()) {
      const theirs = isLearner ? undefined : await fetchHash(client, peerUrls, question);
      const own = theirs && (await readLinearizably(this.#assembly));
      if (!theirs || !own) continue;
      const { oddVoters } = this.#evidence.current;
      const isBehind = own.revision < Math.max(theirs.currentRevision, revision);
      return this.#record(engines.store.compactRevision, {
        result: isBehind ? "different" : "not_made",
        oddVoters,
      });
    }
  }

  #notice(): void {
    const { engines, clock } = this.#assembly;
    const hashed = engines.store.compactionHashes().map(({ hashRevision }) => hashRevision);
    for (const revision of [...hashed, engines.store.compactRevision]) {
      if (revision <= Math.max(this.#noticedRevision, this.#evidence.current.comparedRevision))
        continue;
      this.#noticedRevision = revision;
      this.#pending.push({ revision, atMs: clock.monotonicMs() });
    }
  }

  /** Skips the voters that have not been connected since `sinceMs`, and so may have restarted. */
  async #askVoters(own: StoredHash, sinceMs: number) {
    const { client, config, state, peers, clock } = this.#assembly;
    const { clusterId } = state.identity;
    const question = { clusterId, revision: own.hashRevision, timeoutMs: config.requestTimeoutMs };
    const hashes: { name: string; hash: number }[] = [];
    const scans = this.#scans;
    for (const { id, name, peerUrls, isLearner } of state.membership.members()) {
      const activeMs = peers.links.transport.activeSinceMs(id);
      if (isLearner || activeMs === undefined || activeMs > sinceMs) continue;
      const endMs = clock.monotonicMs() + question.timeoutMs;
      const response = await fetchHash(client, peerUrls, question);
      if (response?.compactRevision === own.compactRevision)
        hashes.push({ name, hash: response.hash });
      else if (response?.compactRevision === own.hashRevision || clock.monotonicMs() >= endMs)
        this.#scans = scans + 1;
    }
    return hashes;
  }

  #record(revision: number, comparison: ReturnType<typeof compareHashes>): void {
    const { clock, logger } = this.#assembly;
    const { result, oddVoters } = comparison;
    const evidence = this.#evidence;
    evidence.save(withComparison(evidence.current, comparison, revision, clock.unixMs()));
    const level = result === "different" ? "error" : "info";
    logger.log(level, CALLER, "compared the data with the voters'", { revision, result });
    if (oddVoters.length === 0) return;
    const fields = { revision, "odd-voters": oddVoters };
    logger.log("error", CALLER, "the voters' data differs among themselves", fields);
  }
}
