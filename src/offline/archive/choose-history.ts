// SPDX-License-Identifier: Apache-2.0

import {
  clusterOf,
  type HistoryId,
  type HistorySpan,
  historiesFor,
  type Target,
} from "../../core/archive/index.ts";
import { OfflineError } from "../errors.ts";
import type { Catalog, ChainBase } from "./catalog.ts";
import { targetText } from "./target.ts";

/** A catalog whose backups are those of one history. */
export interface ChosenHistory extends Catalog {
  /** Undefined if no history fits the target, or the files name none. */
  readonly history: HistoryId | undefined;
  /** The descriptions of the other histories; none if the user has selected this one. */
  readonly unused: readonly string[];
  /** If the history has forked, the fingerprint of the first entry of the wanted branch. */
  readonly branch: number | undefined;
}

export interface ArchiveSource {
  readonly catalog: ChosenHistory;
  readonly target: Target;
  /** Private keys of age. */
  readonly identities: readonly string[];
}

/**
 * @param wanted the value of `--history`; empty to accept the only history that the target can mean
 * @throws {OfflineError} with a list of the histories
 */
export function chooseHistory(catalog: Catalog, target: Target, wanted: string): ChosenHistory {
  const [, name = "", branch] = /^(.*?)(?:\/([0-9a-f]{1,8}))?$/s.exec(wanted) ?? [];
  const [span, ...others] =
    wanted === "" ? historiesFor(relevantHistories(catalog), target) : named(catalog, name);
  if (span !== undefined && others.length > 0) {
    const what = target.kind === "latest" ? "the latest state" : targetText(target);
    const problem = `${catalog.location} has ${others.length + 1} histories that ${what} could mean`;
    throw historyError(catalog, problem, [span, ...others]);
  }
  if (span === undefined && wanted !== "")
    throw historyError(catalog, `${catalog.location} has no history ${name}`, catalog.histories);
  // Backups of an unknown history may be the chosen one's, but must not hide its later segments.
  const mayBelong = ({ revision }: ChainBase): boolean =>
    wanted === "" && (target.kind !== "latest" || revision >= (span?.highestRevision ?? 0));
  const own = catalog.bases.filter(({ history }) => history === span?.history);
  const bases = catalog.bases.filter(
    (base) =>
      span === undefined ||
      own.includes(base) ||
      (base.history === undefined && (mayBelong(base) || (wanted === "" && own.length === 0))),
  );
  if (span !== undefined && bases.length === 0 && catalog.bases.length > 0)
    throw historyError(catalog, `history ${span.history} has no backup`, catalog.histories);
  const isListed = (among: readonly ChainBase[], path: string): boolean =>
    among.some((base) => base.path === path);
  return {
    ...catalog,
    bases,
    // An unreadable backup may be the newest one.
    backups: catalog.backups.filter(
      ({ path, revision }) => revision === undefined || isListed(bases, path),
    ),
    history: span?.history,
    unused: catalog.histories
      .filter((each) => wanted === "" && span !== undefined && each !== span)
      .map((each) => historyText(catalog, each)),
    branch: branch === undefined ? undefined : Number.parseInt(branch, 16),
  };
}

/**
 * The history that a running cluster continues. Its clients do not see the history ID, so it must be
 * the only one with that cluster ID, or replace the others.
 */
export function historyOfCluster(catalog: Catalog, clusterId: bigint, wanted: string) {
  const latest = { kind: "latest" } as const;
  const histories = catalog.histories.filter(({ history }) => clusterOf(history) === clusterId);
  if (wanted !== "") return chooseHistory(catalog, latest, wanted);
  const cluster = clusterId.toString(16);
  const last = catalog.histories.at(-1);
  if (histories.length === 0 && last !== undefined) {
    const problem =
      `${catalog.location} is of cluster ${clusterOf(last.history).toString(16)}, but this is cluster ${cluster}: ` +
      "check --endpoints and --from. After a restore or a recovery, an earlier history works too";
    throw historyError(catalog, problem, catalog.histories);
  }
  if (histories.length < 2) return chooseHistory(catalog, latest, histories[0]?.history ?? "");
  const problem = `${catalog.location} has ${histories.length} histories of cluster ${cluster}`;
  const [current, other] = historiesFor(histories, latest);
  if (current === undefined || other !== undefined) throw historyError(catalog, problem, histories);
  return chooseHistory(catalog, latest, current.history);
}

/** Segments whose backups were deleted matter only if their cluster may have run last. */
function relevantHistories({ histories, bases }: Catalog): HistorySpan[] {
  const hasBackup = (span: HistorySpan): boolean =>
    bases.some((base) => base.history === span.history);
  const lastStartMs = histories.findLast(hasBackup)?.firstMs ?? 0;
  return histories.filter((span) => hasBackup(span) || span.lastMs >= lastStartMs);
}

/** A cluster ID stands for its histories. */
function named({ histories }: Catalog, name: string): HistorySpan[] {
  const exact = histories.filter(({ history }) => history === name);
  if (exact.length > 0) return exact;
  return histories.filter(({ history }) => clusterOf(history).toString(16) === name);
}

function historyError(catalog: Catalog, problem: string, spans: readonly HistorySpan[]) {
  const lines = spans.map((span) => `\n  --history ${historyText(catalog, span)}`);
  return new OfflineError(
    lines.length === 0 ? problem : `${problem}; select one:${lines.join("")}`,
  );
}

function historyText({ bases }: Catalog, span: HistorySpan): string {
  const [first, last] = [span.firstMs, span.lastMs].map((ms) => new Date(ms).toISOString());
  const count = bases.filter(({ history }) => history === span.history).length;
  const revisions = `revisions ${span.lowestRevision} to ${span.highestRevision}`;
  return `${span.history}  (${first} to ${last}, ${revisions}, ${count} backup${count === 1 ? "" : "s"})`;
}
