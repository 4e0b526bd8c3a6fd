// SPDX-License-Identifier: Apache-2.0
//
// The change digest of a segment of `etcdx backup`: what a list of changes needs from it, without a store (ADR 129).
//
// In the WAL, each revision's entry begins with a *note*, in a field that readers of requests skip. A segment
// whose revisions all have one gets these notes as its digest, and its entries lose them.
//
//   revision 7   no event                        a routine key, such as a Lease
//   revision 8   a put of version 0, no value    only the status of this object has changed
//   revision 9   its events and previous pairs   anything else

import { zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { Event } from "../../api/gen/mvccpb.ts";
import { copyBytes, EMPTY_BYTES } from "../../base/bytes.ts";
import type { CreateDigest } from "../../base/contracts/digest.ts";
import { WireReader } from "../../base/wire-reader.ts";
import { WireWriter } from "../../base/wire-writer.ts";
import { peekRequest } from "../../core/apply/index.ts";
import { digestOf, isRecordedRevision } from "../../core/archive/index.ts";
import type { Entry } from "../../core/raft/index.ts";

/** Field 9999, which no request of etcd has. */
const NOTE_TAG = (9999 << 3) | 2;
/** Far above the notes of the largest segment. */
const NOTES_BYTES_MAX = 512 * 1024 * 1024;

export interface Note {
  readonly revision: number;
  readonly events: readonly Event[];
}

export interface ChangeDigest {
  /** The hash of the last revision's transaction, which shows whether a cluster continues the segment; empty without one. */
  readonly lastHash: Uint8Array;
  readonly notes: readonly Note[];
}

/** The field that precedes the data of the revision's entry. */
export function encodeNote({ revision, events }: Note): Uint8Array {
  const writer = new WireWriter();
  writer.uint32(NOTE_TAG);
  const start = writer.open();
  writer.number64(revision);
  writer.uint32(events.length);
  for (const event of events) writer.bytes(Event.encode(event));
  writer.close(start);
  return writer.view();
}

/** Takes the notes out of a segment's entries. There is no digest unless each revision has had one. */
export function withChangeDigest(given: readonly Entry[], create: CreateDigest) {
  const notes: Uint8Array[] = [];
  let [isWhole, last] = [true, undefined as Entry | undefined];
  const entries = given.map((entry) => {
    if (!isRecordedRevision(entry)) return entry;
    last = entry;
    const reader = new WireReader(entry.data);
    if (reader.uint32() !== NOTE_TAG) {
      isWhole = false;
      return entry;
    }
    notes.push(reader.bytes());
    return { ...entry, data: entry.data.subarray(reader.position) };
  });
  if (!isWhole) return { entries };
  const transaction = last && peekRequest(last.data).txn;
  const writer = new WireWriter();
  writer.bytes(transaction ? digestOf(transaction, create) : EMPTY_BYTES);
  writer.bytes(zstdCompressSync(Buffer.concat(notes)));
  return { entries, changeDigest: writer.view() };
}

export function decodeChangeDigest(bytes: Uint8Array): ChangeDigest {
  const reader = new WireReader(bytes);
  const lastHash = reader.bytes();
  const notes = zstdDecompressSync(reader.bytes(), { maxOutputLength: NOTES_BYTES_MAX });
  return { lastHash, notes: notesIn(new WireReader(notes)) };
}

function notesIn(reader: WireReader): Note[] {
  const notes: Note[] = [];
  while (reader.position < reader.end) {
    const [revision, events]: [number, Event[]] = [reader.uint64Number(), []];
    // The values of a change outlive their segment, and must not keep all of its notes in memory.
    for (let count = reader.uint32(); count > 0; count--)
      events.push(Event.decode(copyBytes(reader.bytes())));
    notes.push({ revision, events });
  }
  return notes;
}
