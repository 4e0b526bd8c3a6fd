// SPDX-License-Identifier: Apache-2.0

import { OperatingError } from "../../base/operating-error.ts";
import {
  byPosition,
  clusterOf,
  conflictAmong,
  endOf,
  mayHaveSeveralLogs,
  type Target,
  type TimelineId,
  type TimelineSpan,
  timelinesFor,
} from "../../core/archive/index.ts";
import type { Catalog, ChainBase } from "./catalog.ts";
import { targetText } from "./target.ts";

/** A catalog whose backups are those of one timeline. */
export interface ChosenTimeline extends Catalog {
  /** Undefined if no timeline fits the target, or the files name none. */
  readonly timeline: TimelineId | undefined;
  /** The descriptions of the other timelines; none if the user has selected this one. */
  readonly unused: readonly string[];
  /** If the timeline has forked, the fingerprint of the first entry of the wanted branch. */
  readonly branch: number | undefined;
  /** Whether old backups may be of several logs, which only times tell apart: see `mayHaveSeveralLogs`. */
  readonly isLegacy: boolean;
}

export interface ArchiveSource {
  readonly catalog: ChosenTimeline;
  readonly target: Target;
  /** Private keys of age. */
  readonly identities: readonly string[];
  /** For the messages of a command that only reads: the flag that has the target, instead of `--to`. */
  readonly flag?: string;
}

/**
 * @param wanted the value of `--timeline`; empty to accept the only timeline that the target can mean
 * @throws {OperatingError} with a list of the timelines
 */
export function chooseTimeline(catalog: Catalog, target: Target, wanted: string): ChosenTimeline {
  const [, name = "", branch] = /^(.*?)(?:\/([0-9a-f]{1,8}))?$/s.exec(wanted) ?? [];
  const [span, ...others] =
    wanted === "" ? timelinesFor(catalog.timelines, target, catalog.nowMs) : named(catalog, name);
  if (span !== undefined && others.length > 0) {
    const what = target.kind === "latest" ? "the latest state" : targetText(target);
    const problem = `${catalog.location} has ${others.length + 1} timelines that ${what} could mean`;
    throw timelineError(
      problem,
      [span, ...others],
      target.kind === "latest" ? adviceFor([span, ...others]) : "",
    );
  }
  if (span === undefined && wanted !== "")
    throw timelineError(`${catalog.location} has no timeline ${name}`, catalog.timelines);
  // Backups of an unknown timeline may be the chosen one's, but must not hide its later segments.
  const mayBelong = ({ revision }: ChainBase): boolean =>
    wanted === "" && (target.kind !== "latest" || revision >= (span?.highestRevision ?? 0));
  const own = catalog.bases.filter(({ timeline }) => timeline === span?.timeline);
  const bases = catalog.bases.filter(
    (base) =>
      span === undefined ||
      base.timeline === span.timeline ||
      (base.timeline === undefined && (mayBelong(base) || (wanted === "" && own.length === 0))),
  );
  if (span !== undefined && bases.length === 0 && catalog.bases.length > 0)
    throw timelineError(`timeline ${span.timeline} has no backup`, catalog.timelines);
  const isLegacy = mayHaveSeveralLogs(span?.timeline, bases);
  // An unreadable backup may be the newest one.
  const paths = new Set(bases.map(({ path }) => path));
  const placed = new Set(catalog.bases.map(({ path }) => path));
  const backups = catalog.backups.filter(({ path }) => paths.has(path) || !placed.has(path));
  if (!isLegacy && target.kind !== "time") {
    bases.sort((a, b) => byPosition(b, a));
    const newest = backups.findIndex(({ path }) => path === bases[0]?.path);
    // Unless a backup without a position may be later still, the last position is the newest.
    if (paths.has(backups[0]?.path ?? "")) backups.unshift(...backups.splice(newest, 1));
  }
  return {
    ...catalog,
    bases,
    backups,
    isLegacy,
    timeline: span?.timeline,
    unused: catalog.timelines
      .filter((each) => wanted === "" && span !== undefined && each !== span)
      .map((each) => timelineText(each)),
    branch: branch === undefined ? undefined : Number.parseInt(branch, 16),
  };
}

/**
 * The timeline that a running cluster continues. Its clients do not see the timeline ID, so it must be
 * the only one with that cluster ID, or replace the others.
 */
export function timelineOfCluster(catalog: Catalog, clusterId: bigint, wanted: string) {
  const latest = { kind: "latest" } as const;
  const timelines = catalog.timelines.filter(({ timeline }) => clusterOf(timeline) === clusterId);
  if (wanted !== "") return chooseTimeline(catalog, latest, wanted);
  const cluster = clusterId.toString(16);
  const last = catalog.timelines.at(-1);
  if (timelines.length === 0 && last !== undefined) {
    const problem =
      `${catalog.location} is of cluster ${clusterOf(last.timeline).toString(16)}, but this is cluster ${cluster}: ` +
      "check --endpoints and --from. After a restore or a recovery, an earlier timeline works too";
    throw timelineError(problem, catalog.timelines);
  }
  if (timelines.length < 2) return chooseTimeline(catalog, latest, timelines[0]?.timeline ?? "");
  const problem = `${catalog.location} has ${timelines.length} timelines of cluster ${cluster}`;
  const [current, other] = timelinesFor(timelines, latest, catalog.nowMs);
  if (current === undefined || other !== undefined) throw timelineError(problem, timelines);
  return chooseTimeline(catalog, latest, current.timeline);
}

/** True also if the files name no timeline. */
export function isOfCluster({ timeline }: ChosenTimeline, clusterId: bigint): boolean {
  return timeline === undefined || clusterOf(timeline) === clusterId;
}

/** Two files of the chosen timeline whose names show that a copy of the cluster has written one. */
export function conflictIn({ isLegacy, timeline, bases, segments }: ChosenTimeline) {
  if (isLegacy) return undefined;
  const ends = segments
    .filter((each) => each.timeline === timeline)
    .map((each) => ({ ...endOf(each), path: each.path }));
  const ofSegments = conflictAmong(ends);
  const files = ofSegments ?? conflictAmong([...ends, ...bases]);
  return files && { isOfSegments: ofSegments !== undefined, paths: files.map(({ path }) => path) };
}

export function conflictError(
  { timeline }: ChosenTimeline,
  paths: readonly string[],
): OperatingError {
  return new OperatingError(
    `timeline ${timeline} has files of two clusters, such as ${paths.join(" and ")}: name the ` +
      "backup to restore, or copy the files of one cluster to a directory for --from",
  );
}

/** The files cannot show which cluster the clients have used, so this names only what they do show. */
function adviceFor(spans: readonly TimelineSpan[]): string {
  const last = spans.reduce((a, b) => (b.lastMs > a.lastMs ? b : a));
  return (
    "\nRepeat the command with --timeline and the ID of the cluster that your clients used last. " +
    `That is ${last.timeline}, which saved the newest file, unless it is a trial, a copy, or a ` +
    "cluster that started empty by accident."
  );
}

/** A cluster ID stands for its timelines. */
function named({ timelines }: Catalog, name: string): TimelineSpan[] {
  const exact = timelines.filter(({ timeline }) => timeline === name);
  if (exact.length > 0) return exact;
  return timelines.filter(({ timeline }) => clusterOf(timeline).toString(16) === name);
}

function timelineError(problem: string, spans: readonly TimelineSpan[], advice = "") {
  const lines = spans.map((span) => `\n  --timeline ${timelineText(span)}`);
  return new OperatingError(
    lines.length === 0 ? problem : `${problem}; select one:${lines.join("")}${advice}`,
  );
}

function timelineText(span: TimelineSpan): string {
  const [first, last] = [span.firstMs, span.lastMs].map((ms) => new Date(ms).toISOString());
  const count = span.backupsMs.length;
  const revisions = `revisions ${span.lowestRevision} to ${span.highestRevision}`;
  const { cause, parent, revision } = span.branchPoint ?? {};
  const branchPoint =
    parent === undefined ? "" : ` ${cause} from ${parent} at revision ${revision}`;
  return `${span.timeline}  (${first} to ${last}, ${revisions}, ${count} backup${count === 1 ? "" : "s"})${branchPoint}`;
}
