// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Sends the corpus through the notes of `etcdx backup` and the digests of its segments.

import { globSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { expect, test } from "vitest";
import { loadRecording, RECORDINGS } from "../../../test/corpus/recording.ts";
import { writesOf } from "../../../test/corpus/score.ts";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { Event_EventType, KeyValue } from "../../api/gen/mvccpb.ts";
import { binaryString, bytesOf } from "../../base/binary-string.ts";
import {
  decodeSegment,
  encodeSegment,
  fingerprintOf,
  RECORDED_TERM_MIN,
  recordedData,
  revisionRequest,
} from "../../core/archive/index.ts";
import { EntryType } from "../../core/raft/index.ts";
import { createSha256 } from "../../platform/sha256.ts";
import { archiveSegmentName, type SegmentFile, withChangeDigest } from "../files/index.ts";
import { ArchiveDigests } from "../history/archive-digests.ts";
import type { ChosenTimeline } from "../read/choose-timeline.ts";
import type { Target } from "../read/target.ts";
import { DigestNotes } from "../record/digest-notes.ts";
import { listChanges } from "./list-changes.ts";
import type { Write } from "./object-write.ts";
import { digestSinkOf, type WriteStream } from "./read-writes.ts";
import { whatOf } from "./summary.ts";

const NAMES = globSync("*.json.br", { cwd: RECORDINGS }).map((file) => basename(file, ".json.br"));
const SEGMENT_REVISIONS = 100;
const ALL = { kind: "revision", revision: 1 } as const;

const eventOf = ({ name, revision, after }: Write) => ({
  type: after ? Event_EventType.PUT : Event_EventType.DELETE,
  kv: after ?? KeyValue.decode(KeyValue.encode({ key: bytesOf(name), modRevision: revision })),
  prevKv: undefined,
});

/** Each revision is the entry with the same index. */
async function archiveOf(history: readonly Write[][], unreadable = 0) {
  const [directory, notes, segments] = [tempDir(), new DigestNotes(), [] as SegmentFile[]];
  const byRevision = new Map(history.map((writes) => [writes[0]?.revision ?? 0, writes]));
  const all = [...byRevision].map(([number, writes]) => ({ number, events: writes.map(eventOf) }));
  for (let at = 0; at < all.length; at += SEGMENT_REVISIONS) {
    const revisions = all.slice(at, at + SEGMENT_REVISIONS);
    const noted = await notes.of(revisions, async (key, revision) => {
      if (revision + 1 === unreadable) throw new Error("compacted");
      return byRevision.get(revision + 1)?.find(({ name }) => name === binaryString(key))?.before;
    });
    const plain = revisions.map(({ number: index, events }) => {
      const data = Buffer.from(recordedData(revisionRequest(events), index));
      return { type: EntryType.normal, term: RECORDED_TERM_MIN, index, data };
    });
    const entries = plain.map((entry) => ({
      ...entry,
      data: Buffer.concat([noted.get(entry.index) ?? Buffer.of(), entry.data]),
    }));
    const marks = entries.map(({ index }) => {
      return { index, revision: index, unixMs: byRevision.get(index)?.[0]?.timeMs ?? 0 };
    });
    const [last, end] = [entries.at(-1) ?? expect.unreachable(), marks.at(-1)];
    const segment = {
      ...(end ?? expect.unreachable()),
      timeline: "1",
      memberId: 1n,
      firstIndex: entries[0]?.index ?? 0,
      lastIndex: last.index,
      fingerprint: fingerprintOf(last),
    };
    const [name, previous] = [archiveSegmentName(segment), segments.at(-1)?.fingerprint ?? 0];
    const body = { previous, marks, ...withChangeDigest(entries, createSha256) };
    const bytes = Buffer.from(encodeSegment(name, body, createSha256));
    // A restore gets the entries as if there were no digest.
    const restored = decodeSegment(name, bytes, createSha256).entries;
    expect(restored.every(({ data }, at) => plain[at]?.data.equals(data))).toBe(true);
    writeFileSync(join(directory, name), bytes);
    segments.push({ ...segment, path: join(directory, name) });
  }
  return { segments };
}

function digestsOf(segments: readonly SegmentFile[]): ArchiveDigests {
  const start = { timeline: "1", term: RECORDED_TERM_MIN, index: 1, revision: 1, unixMs: 0 };
  const bases = [{ ...start, window: segments.at(-1) }];
  const catalog = { bases, segments, timelines: [] } as unknown as ChosenTimeline;
  const hooks = { report: () => {}, signal: new AbortController().signal };
  return new ArchiveDigests({ catalog, identities: [] }, hooks);
}

async function listOf(stream: WriteStream) {
  const query = { since: ALL, until: { kind: "latest" }, listsAll: false } as const;
  const { lines, routine, programs } = await listChanges(stream, {
    ...query,
    isWanted: () => true,
  });
  const rows = lines.map((line) =>
    "text" in line ? line : [line.id, line.unixMs, line.by, whatOf(line), line.writes],
  );
  return { rows, routine, programs };
}

const WHOLE = { firstRevision: 1, hasPoint: true };

test.each(NAMES)("the digests of %s give the same list as its writes", async (name) => {
  const history = writesOf(loadRecording(name), "archive");
  const { segments } = await archiveOf(history);
  const digested = await listOf(async (_, sink) => {
    const read = await digestsOf(segments).read(ALL, digestSinkOf(sink) ?? expect.unreachable());
    expect(read).toMatchObject({ revision: history.at(-1)?.[0]?.revision, isAtEnd: true });
    return WHOLE;
  });
  const replayed = await listOf(async (_, sink) => {
    for (const writes of history) sink.add(writes);
    return WHOLE;
  });
  expect(replayed.rows.length).toBeGreaterThan(10);
  expect(digested).toEqual(replayed);
});

const HISTORY = writesOf(loadRecording("kubernetes-6"), "archive").slice(0, 1000);
/** The fifth segment has the revisions 402 to 501. */
const FIFTH = 4;

async function reached(segments: readonly SegmentFile[], since: Target = ALL, needed = 0) {
  const seen: number[] = [];
  const read = await digestsOf(segments).read(since, {
    needsValues: (revision) => revision === needed,
    addRoutine: (revision) => seen.push(revision),
    add: (events) => seen.push(events[0]?.kv.modRevision ?? 0),
  });
  const { first = 0, revision = 0, isAtEnd = false } = read ?? {};
  expect(seen).toEqual(Array.from({ length: revision - first }, (_, at) => first + 1 + at));
  return [first, revision, isAtEnd];
}

test("a reading begins after a revision or a time", async () => {
  const { segments } = await archiveOf(HISTORY);
  expect(await reached(segments, { kind: "revision", revision: 450 })).toEqual([450, 1001, true]);
  const unixMs = HISTORY[700]?.[0]?.timeMs ?? 0;
  const first = HISTORY.findLast(([write]) => (write?.timeMs ?? 0) <= unixMs)?.[0]?.revision;
  expect(await reached(segments, { kind: "time", unixMs })).toEqual([first, 1001, true]);
});

test("a reading stops before a segment that is missing, damaged, or has no digest", async () => {
  const { segments } = await archiveOf(HISTORY);
  const stopped = [1, 401, false];
  expect(await reached(segments.toSpliced(FIFTH, 1))).toEqual(stopped);
  expect(await reached(segments.slice(1))).toEqual([0, 0, false]);
  const own = HISTORY.slice(400, 500).flat();
  const lease = own.find(({ name }) => name.includes("/leases/")) ?? expect.unreachable();
  expect(await reached(segments, ALL, lease.revision)).toEqual(stopped);
  const edit = own.find(
    ({ name, after }) => !after && !/\/(events|leases|ipaddresses)\//.test(name),
  );
  expect(await reached((await archiveOf(HISTORY, edit?.revision)).segments)).toEqual(stopped);
  const { path } = segments[FIFTH] ?? expect.unreachable();
  const intact = readFileSync(path);
  for (const at of [3, 200, 1500]) {
    writeFileSync(path, intact.with(at, (intact[at] ?? 0) ^ 1));
    expect(await reached(segments), `byte ${at}`).toEqual(stopped);
  }
});

test("keys that are not routine cause reads only until the budget is used up", async () => {
  const value = new Uint8Array(100_000);
  const kv = { key: bytesOf("k"), value, createRevision: 1, version: 2, lease: 0n };
  const [notes, counts] = [new DigestNotes(), { reads: 0, noted: 0 }];
  for (let number = 2; number < 1000; number++) {
    const events = [
      { type: Event_EventType.PUT, kv: { ...kv, modRevision: number }, prevKv: undefined },
    ];
    const noted = await notes.of([{ number, events }], async () => {
      counts.reads++;
      return events[0]?.kv;
    });
    counts.noted += noted.size;
  }
  expect(counts).toEqual({ reads: 334, noted: 334 });
});
