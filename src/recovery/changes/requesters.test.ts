// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Names the writes of a recorded history by its real audit log, and by that log as other clusters would have it.

import { describe, expect, test } from "vitest";
import { loadRecording } from "../../../test/corpus/recording.ts";
import { type Source, writesOf } from "../../../test/corpus/score.ts";
import { AuditIndex } from "./audit-index.ts";
import type { Change } from "./change.ts";
import { Grouper } from "./grouper.ts";
import type { ObjectWrite } from "./object-write.ts";
import { Requesters } from "./requesters.ts";

const RECORDING = loadRecording("kubernetes-6");
const LOG = RECORDING.audit ?? [];
const USERS = new Map(
  RECORDING.commands.flatMap(({ user, revisions }) =>
    revisions.map((revision) => [revision, user && `admin as ${user}`] as const),
  ),
);

function indexOf(...files: readonly (readonly string[])[]): AuditIndex {
  const index = new AuditIndex();
  for (const lines of files) {
    const file = index.beginFile();
    for (const line of lines) file.add(line);
    file.end();
  }
  return index;
}

const shifted = (lines: readonly string[], ms: number): string[] =>
  lines.map((line) =>
    line.replace(/(?<=Timestamp":")[^"]+/g, (time) =>
      new Date(Date.parse(time) + ms).toISOString(),
    ),
  );
/** The lines of one of three API servers, of which each client uses one. */
const ofServer = (server: number): string[] =>
  LOG.filter((line) => Number(/command-(\d+)/.exec(line)?.[1] ?? 0) % 3 === server);

function named(index: AuditIndex, source: Source, archiveShiftMs = 0) {
  const names = new Map<number, string | undefined>();
  const changes: Change[] = [];
  const grouper = new Grouper({ onChange: (change) => changes.push(change) });
  grouper.nameBy(
    new (class extends Requesters {
      override ofObject(write: ObjectWrite, estimatedMs: number) {
        const requester = super.ofObject(write, estimatedMs);
        names.set(write.revision, requester?.user);
        return requester;
      }
    })(index),
  );
  for (const writes of writesOf(RECORDING, source))
    grouper.add(writes.map((it) => ({ ...it, timeMs: it.timeMs && it.timeMs + archiveShiftMs })));
  const isWrong = ([revision, user]: [number, string | undefined]): boolean =>
    user !== undefined && user !== (USERS.get(revision) ?? "admin");
  const people = [...USERS].filter(([, user]) => user !== undefined);
  const right = people.filter(([revision, user]) => names.get(revision) === user);
  const usersOf = ({ effects }: Change) =>
    new Set(
      effects
        .values()
        .flatMap(({ isCascade, revisions }) => (isCascade ? [] : revisions))
        .flatMap((revision) => [names.get(revision) ?? []].flat()),
    );
  return {
    wrong: [...names].filter(isWrong).filter(([, user]) => !user?.startsWith("system:apiserver")),
    percent: Math.floor((100 * right.length) / people.length),
    mixed: changes.filter((change) => usersOf(change).size > 1).map(({ id }) => id),
  };
}

describe.each<[Source, number]>([
  ["archive", 95],
  ["member", 95],
  ["upstream", 90],
])("with the times of the %s", (source, percentMin) => {
  test.each([
    ["one log", [LOG], percentMin],
    ["the logs of three servers", [0, 1, 2].map(ofServer), percentMin],
    ["the log of one of three servers", [ofServer(1)], 20],
    ["a log that begins late", [LOG.slice(LOG.length / 2)], 20],
    ["a log whose times are five minutes late", [shifted(LOG, 300_000)], 80],
    ["a log whose times are four seconds early", [shifted(LOG, -4000)], 80],
    ["one of three clocks off", [ofServer(0), ofServer(1), shifted(ofServer(2), 40_000)], 70],
  ])("no write gets a wrong name from %s", (_name, files, percent) => {
    const result = named(indexOf(...files), source);
    expect(result).toMatchObject({ wrong: [], mixed: [] });
    expect(result.percent).toBeGreaterThanOrEqual(percent);
  });
});

test.each([-90_000, 45_000])("the clock of the archive may be off by %d ms", (offsetMs) => {
  const result = named(indexOf(LOG), "archive", offsetMs);
  expect(result.wrong).toEqual([]);
  expect(result.percent).toBeGreaterThanOrEqual(95);
});
