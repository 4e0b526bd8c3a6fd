// SPDX-License-Identifier: Apache-2.0

import { EMPTY_BYTES, equalBytes } from "../../base/bytes.ts";
import type { CreateDigest } from "../../base/contracts/digest.ts";
import { crc32c } from "../../base/crc32c.ts";
import { varintBytes } from "../../base/varint.ts";
import { WireError, WireReader } from "../../base/wire-reader.ts";
import { WireWriter } from "../../base/wire-writer.ts";
import { decodeRequest, entryAddsLongName, peekRequest } from "../apply/index.ts";
import {
  decodeConfChange,
  decodeEntry,
  type Entry,
  EntryType,
  encodeEntry,
  entrySize,
} from "../raft/index.ts";
import { isRecordedTerm } from "./recorded-log.ts";
import type { TimeMark } from "./time-marks.ts";
import type { TimelineId } from "./timeline-id.ts";

const FORMAT = "etcdx archive 1";
const HASH_BYTES = 32;
/** Varint field 15 begins the entry of a late mark. Releases up to 0.8.0 skip it as an unknown field. */
const EARLIEST_TAG = 0x78;
/** Varint field 14 begins the first entry of a segment whose member applies long names (ADR 81). */
const LONG_NAMES = Uint8Array.of(0x70, 1);
/**
 * Field 13 of the first entry has the change digest, and the hash of all bytes up to it, so that a reader can
 * stop there. Releases up to 0.11.0 skip it as an unknown field.
 */
const CHANGE_DIGEST_TAG = 0x6a;

/** What the name of a segment says. Time, revision and fingerprint are those of its last entry. */
export interface Segment {
  readonly unixMs: number;
  readonly timeline: TimelineId;
  readonly memberId: bigint;
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** 0 if no mark is at that entry. */
  readonly revision: number;
  readonly fingerprint: number;
}

export interface SegmentBody {
  /** The fingerprint of the entry before the first; 0 if unknown. */
  readonly previous: number;
  readonly marks: readonly TimeMark[];
  readonly entries: readonly Entry[];
  /** True if a release up to 0.8.0 wrote it, whose members rejected long names of users and roles. */
  readonly rejectsLongNames?: boolean;
  /** Only `decodeSegmentHead` reads this. */
  readonly changeDigest?: Uint8Array | undefined;
}

/** The file is not the segment that its name promises. */
export class SegmentError extends Error {
  override readonly name = "SegmentError";
}

/** Tells apart entries of two timelines at one index, without revealing their contents. Never 0. */
export function fingerprintOf(entry: Entry): number {
  const writer = new WireWriter();
  writer.number64(entry.term);
  const id = requestIdOf(entry);
  if (id !== undefined) writer.bigint64(id);
  return crc32c(writer.view()) || 1;
}

/** 0 for the entries of a bootstrap or a forced cluster; undefined for a leader's empty entry. */
export function requestIdOf({ type, term, data }: Entry): bigint | undefined {
  // A recorded delete can have a million operations.
  if (isRecordedTerm(term)) return peekRequest(data).id;
  if (type === EntryType.confChange) return decodeConfChange(data).id;
  return type === EntryType.normal && data.length > 0 ? decodeRequest(data).id : undefined;
}

/** An entry with the effect that it had at the member that wrote its segment. */
export function asApplied(
  entry: Entry,
  { rejectsLongNames }: Pick<SegmentBody, "rejectsLongNames">,
): Entry {
  return rejectsLongNames && entryAddsLongName(entry) ? { ...entry, data: EMPTY_BYTES } : entry;
}

export function encodeSegment(name: string, body: SegmentBody, digest: CreateDigest): Uint8Array {
  const { previous, marks, entries } = body;
  const dataBytes = entries.reduce((sum, { data }) => sum + data.length, 0);
  const writer = new WireWriter(dataBytes + 32 * (entries.length + marks.length + 16));
  writer.string(FORMAT);
  writer.string(name);
  writer.uint32(previous);
  writer.uint32(marks.length);
  for (const { index, revision, unixMs } of marks)
    for (const number of [index, revision, unixMs]) writer.number64(number);
  const earliest = new Map(marks.map(({ index, earliestMs }) => [index, earliestMs]));
  for (const entry of entries) {
    const ms = earliest.get(entry.index);
    const flag = entry === entries[0] && !body.rejectsLongNames ? LONG_NAMES : EMPTY_BYTES;
    const own = entry === entries[0] ? body.changeDigest : undefined;
    const ownBytes = (own?.length ?? 0) + HASH_BYTES;
    const moreBytes =
      (ms === undefined ? 0 : 1 + varintBytes(ms)) +
      (own ? 1 + varintBytes(ownBytes) + ownBytes : 0);
    writer.uint32(flag.length + moreBytes + entrySize(entry));
    writer.raw(flag);
    if (ms !== undefined) for (const number of [EARLIEST_TAG, ms]) writer.number64(number);
    if (own !== undefined) {
      for (const number of [CHANGE_DIGEST_TAG, ownBytes]) writer.uint32(number);
      writer.raw(own);
      writer.raw(hashOf(writer.view(), digest));
    }
    encodeEntry(entry, writer);
  }
  writer.raw(hashOf(writer.view(), digest));
  return writer.view();
}

/** @throws {SegmentError} */
export function decodeSegment(name: string, bytes: Uint8Array, digest: CreateDigest): SegmentBody {
  const end = bytes.length - HASH_BYTES;
  if (end <= 0 || !equalBytes(hashOf(bytes.subarray(0, end), digest), bytes.subarray(end)))
    throw new SegmentError("its checksum is wrong");
  const reader = new WireReader(bytes, 0, end);
  const { previous, marks } = readHead(name, reader);
  const entries: Entry[] = [];
  const earliest = new Map<number, number>();
  let rejectsLongNames = true;
  while (reader.position < end) {
    const fields = reader.nested();
    if (bytes[fields.position] === LONG_NAMES[0]) {
      rejectsLongNames = false;
      fields.position += LONG_NAMES.length;
    }
    const isLate = bytes[fields.position] === EARLIEST_TAG;
    if (isLate) fields.uint32();
    const ms = isLate ? fields.uint64Number() : undefined;
    const entry = decodeEntry(fields);
    entries.push(entry);
    if (ms !== undefined) earliest.set(entry.index, ms);
  }
  const withEarliest = marks.map((mark) => ({ ...mark, earliestMs: earliest.get(mark.index) }));
  return { previous, marks: withEarliest, entries, rejectsLongNames };
}

/**
 * Reads the first bytes of a segment, up to its change digest.
 * @returns `short` if they end before that, and undefined for a segment without one
 * @throws {SegmentError}
 */
export function decodeSegmentHead(name: string, bytes: Uint8Array, digest: CreateDigest) {
  try {
    const reader = new WireReader(bytes);
    const { previous, marks } = readHead(name, reader);
    // This is the size of the first entry.
    reader.uint32();
    let tag = reader.uint32();
    for (; tag === LONG_NAMES[0] || tag === EARLIEST_TAG; tag = reader.uint32()) reader.skip(tag);
    if (tag !== CHANGE_DIGEST_TAG) return undefined;
    const field = reader.bytes();
    const hash = hashOf(bytes.subarray(0, reader.position - HASH_BYTES), digest);
    if (!equalBytes(hash, field.subarray(-HASH_BYTES)))
      throw new SegmentError("its checksum is wrong");
    return { previous, marks, changeDigest: field.subarray(0, -HASH_BYTES) };
  } catch (error) {
    if (error instanceof WireError) return "short" as const;
    throw error;
  }
}

function readHead(name: string, reader: WireReader) {
  if (reader.string() !== FORMAT) throw new SegmentError("it has the format of another release");
  const written = reader.string();
  if (written !== name) throw new SegmentError(`it was written as ${written}`);
  const previous = reader.uint32();
  const marks: TimeMark[] = [];
  for (let count = reader.uint32(); count > 0; count--) {
    const [index, revision] = [reader.uint64Number(), reader.uint64Number()];
    marks.push({ index, revision, unixMs: reader.uint64Number() });
  }
  return { previous, marks };
}

function hashOf(bytes: Uint8Array, digest: CreateDigest): Uint8Array {
  const hash = digest();
  hash.update(bytes);
  return hash.finish();
}
