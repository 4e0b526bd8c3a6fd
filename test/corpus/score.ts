// SPDX-License-Identifier: Apache-2.0
//
// Compares the list of changes, and what an undo would ask, with the commands that have really run.

import type { KeyValue } from "../../src/api/gen/mvccpb.ts";
import { bytesOf } from "../../src/base/binary-string.ts";
import type { Change } from "../../src/recovery/changes/change.ts";
import { listChanges } from "../../src/recovery/changes/list-changes.ts";
import type { Write } from "../../src/recovery/changes/object-write.ts";
import { isCertain, type Part, partsAround } from "../../src/recovery/changes/parts.ts";
import type { WriteStream } from "../../src/recovery/changes/read-writes.ts";
import { whatOf } from "../../src/recovery/changes/summary.ts";
import type { Command, RecordedWrite, Recording } from "./recording.ts";

/** The time that each source knows for a write; 0 if it knows none. */
export const SOURCES = {
  archive: ({ unixMs }) => unixMs,
  member: ({ unixMs }) => unixMs - (unixMs % 1000),
  upstream: () => 0,
  "archive behind": ({ revision, unixMs }, last) => (revision <= last / 2 ? unixMs : 0),
} satisfies Record<string, (write: RecordedWrite, lastRevision: number) => number>;

export type Source = keyof typeof SOURCES;

/** A listed change, with what its undo would do. Revisions exclude those of a cascade. */
interface Line {
  readonly change: Change;
  readonly revisions: readonly number[];
  readonly asks: boolean;
  /** The revisions of each part that the user can add or drop. */
  readonly choices: readonly (readonly number[])[];
}

export interface Verdict {
  readonly command: Command;
  readonly line: "exact" | "split" | "merged" | "hidden";
  /** `unanswerable`: it asks, but no choice of parts gives the command. */
  readonly undo: "right" | "asks" | "unanswerable" | "wrong" | "none";
}

export interface Score {
  readonly verdicts: readonly Verdict[];
  readonly rows: number;
  readonly noise: number;
  /** Each line with the commands that have made it. */
  readonly list: string;
}

export async function scoreOf(recording: Recording, source: Source): Promise<Score> {
  const makers = new Map(
    recording.commands.flatMap((command) => command.revisions.map((at) => [at, command] as const)),
  );
  const commands = recording.commands.filter(({ actor }) => actor !== "setup");
  const start = Math.min(...commands.flatMap(({ revisions }) => revisions));
  const all = await linesOf(writesOf(recording, source));
  const lines = all.filter(({ change }) => change.last >= start);
  const makersOf = ({ revisions }: Line) => [...new Set(revisions.map((at) => makers.get(at)))];
  const rowOf = (line: Line): string => {
    const { change, asks } = line;
    const texts = makersOf(line).map((command) => `    ${command?.text ?? "(no command)"}\n`);
    return `${change.id} ${change.by || "-"}: ${whatOf(change)}${asks ? " [asks]" : ""}\n${texts.join("")}`;
  };
  return {
    verdicts: commands.map((command) => verdictOf(command, lines)),
    rows: lines.length,
    noise: lines.filter((line) => makersOf(line).every((maker) => maker === undefined)).length,
    list: lines.map(rowOf).join(""),
  };
}

/** Oldest first. */
async function linesOf(history: readonly Write[][]): Promise<Line[]> {
  const stream: WriteStream = async (_, sink) => {
    for (const writes of history) sink.add(writes);
    return { firstRevision: 1, hasPoint: true };
  };
  const { lines, frequent } = await listChanges(stream, {
    since: { kind: "revision", revision: 1 },
    until: { kind: "latest" },
    listsAll: false,
    isWanted: () => true,
  });
  const changes = lines.filter((line) => "effects" in line).reverse();
  const ofPeople = changes.filter((change) => !frequent.has(change));
  const ownRevisions = ({ effects }: Pick<Part, "effects">): number[] =>
    [...effects.values()].flatMap(({ isCascade, revisions }) => (isCascade ? [] : revisions));
  return changes.map((change) => {
    const parts = partsAround([change], ofPeople, () => true);
    const choices = parts.map(ownRevisions);
    return { change, revisions: ownRevisions(change), asks: !isCertain(parts), choices };
  });
}

/** The user picks the line that has most of the command. */
function verdictOf(command: Command, lines: readonly Line[]): Verdict {
  const isOwn = (revision: number): boolean => command.revisions.includes(revision);
  const share = ({ revisions }: Line): number => revisions.filter(isOwn).length;
  const picked = lines.toSorted((a, b) => share(b) - share(a))[0];
  if (picked === undefined || share(picked) === 0) return { command, line: "hidden", undo: "none" };
  const isWhole = share(picked) === command.revisions.length;
  const line = !picked.revisions.every(isOwn) ? "merged" : isWhole ? "exact" : "split";
  if (!picked.asks) return { command, line, undo: line === "exact" ? "right" : "wrong" };
  const offered = new Set(picked.choices.filter((choice) => choice.every(isOwn)).flat());
  const isAnswerable = line === "exact" || offered.size === command.revisions.length;
  return { command, line, undo: isAnswerable ? "asks" : "unanswerable" };
}

/** The writes of each revision, with the previous pairs. */
export function writesOf({ writes }: Recording, source: Source): Write[][] {
  const present = new Map<string, KeyValue>();
  const last = writes.at(-1)?.revision ?? 0;
  const all = writes.map((write): Write => {
    const { revision, key: name, value, lease = 0 } = write;
    const before = present.get(name);
    const timeMs = SOURCES[source](write, last);
    present.delete(name);
    if (value === undefined) return { revision, name, before, after: undefined, timeMs };
    const after = {
      key: bytesOf(name),
      value: bytesOf(value),
      createRevision: before?.createRevision ?? revision,
      modRevision: revision,
      version: (before?.version ?? 0) + 1,
      lease: BigInt(lease),
    };
    present.set(name, after);
    return { revision, name, before, after, timeMs };
  });
  return [...Map.groupBy(all, ({ revision }) => revision).values()];
}

/** The figures of one source, and each command that is not listed as one exact line. */
export function summaryOf(source: Source, { verdicts, rows, noise }: Score): string {
  const count = (wanted: string, actor?: string): number =>
    verdicts.filter(
      ({ command, line, undo }) =>
        (actor ?? command.actor) === command.actor && [line, undo, "all"].includes(wanted),
    ).length;
  const exact = (actor: string): string => `${count("exact", actor)} of ${count("all", actor)}`;
  const faults = verdicts
    .filter(({ line }) => line !== "exact")
    .map(
      ({ command, line, undo }) => `  ${line}, ${undo}: ${command.revisions[0]} ${command.text}\n`,
    );
  return (
    `${source}\n` +
    `  exact: ${exact("person")} commands, ${exact("gitops")} syncs\n` +
    `  split: ${count("split")}, merged: ${count("merged")}, hidden: ${count("hidden")}\n` +
    `  noise: ${noise} of ${rows} rows\n` +
    `  questions: ${count("asks") + count("unanswerable")}, without the right answer: ${count("unanswerable")}\n` +
    `  wrong without a question: ${count("wrong")}\n` +
    faults.join("")
  );
}
