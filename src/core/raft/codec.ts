// SPDX-License-Identifier: Apache-2.0
// The encoding of raft messages as in etcd 3.7: proto2, where a field is present if it was set.
// Normal entries have no type, empty ones no data; hard states and configuration states include
// zeros. Older members write every zero, which the readers accept too.
//
// Written by hand for speed: each write encodes and decodes its entry several times.

import { EMPTY_BYTES } from "../../base/bytes.ts";
import { varintBytes } from "../../base/varint.ts";
import { WireError, type WireReader } from "../../base/wire-reader.ts";
import { WireWriter } from "../../base/wire-writer.ts";
import {
  type ConfState,
  draftMessage,
  EMPTY_CONF_STATE,
  type Entry,
  EntryType,
  type HardState,
  type Message,
  type MessageDraft,
  MessageType,
  NONE,
  type Snapshot,
  type SnapshotMetadata,
} from "./types.ts";

// A tag is the field number shifted by three, plus 0 for a varint and 2 for bytes.
const VARINT_1 = 8;
const BYTES_1 = 10;
const VARINT_2 = 16;
const BYTES_2 = 18;
const VARINT_3 = 24;
const VARINT_4 = 32;
const BYTES_4 = 34;
const VARINT_5 = 40;

/** A counter on the wire. Beyond 2^53 it would not be exact, so it is refused. */
export function readCounter(reader: WireReader): number {
  const value = reader.uint64Number();
  if (value > Number.MAX_SAFE_INTEGER) throw new WireError("counter beyond 2^53");
  return value;
}

/** Encodes what `write` writes into new memory. */
export function encoded<T>(write: (value: T, writer: WireWriter) => void, value: T): Uint8Array {
  const writer = new WireWriter();
  write(value, writer);
  return writer.copy();
}

/** Writes the entry's fields without a length. */
export function encodeEntry(entry: Entry, writer: WireWriter): void {
  encodeEntryHead(entry, writer);
  writer.raw(entry.data);
}

/** All that comes before the entry's data. */
function encodeEntryHead(entry: Entry, writer: WireWriter): void {
  if (entry.type !== 0) {
    writer.uint32(VARINT_1);
    writer.uint32(entry.type);
  }
  if (entry.term !== 0) {
    writer.uint32(VARINT_2);
    writer.number64(entry.term);
  }
  if (entry.index !== 0) {
    writer.uint32(VARINT_3);
    writer.number64(entry.index);
  }
  if (entry.data.length !== 0) {
    writer.uint32(BYTES_4);
    writer.uint32(entry.data.length);
  }
}

/** Reads an entry up to the reader's end. Its data shares memory with the input. */
export function decodeEntry(reader: WireReader): Entry {
  let type: EntryType = EntryType.normal;
  let term = 0;
  let index = 0;
  let data = EMPTY_BYTES;
  while (reader.position < reader.end) {
    const tag = reader.uint32();
    if (tag === BYTES_4) data = reader.bytes();
    else if (tag === VARINT_3) index = readCounter(reader);
    else if (tag === VARINT_2) term = readCounter(reader);
    else if (tag === VARINT_1) type = entryType(reader.uint32());
    else reader.skip(tag);
  }
  return { type, term, index, data };
}

function entryType(value: number): EntryType {
  if (value === 0 || value === 1 || value === 2) return value;
  throw new WireError(`unknown entry type ${value}`);
}

/** The encoded size in bytes, which limits on entries refer to. */
export function entrySize(entry: Entry): number {
  let size = entry.type === 0 ? 0 : 2;
  if (entry.term !== 0) size += 1 + varintBytes(entry.term);
  if (entry.index !== 0) size += 1 + varintBytes(entry.index);
  const length = entry.data.length;
  if (length !== 0) size += 1 + varintBytes(length) + length;
  return size;
}

/** All three fields are written, zeros too. */
export function encodeHardState(state: HardState, writer: WireWriter): void {
  writer.uint32(VARINT_1);
  writer.number64(state.term);
  writer.uint32(VARINT_2);
  writer.bigint64(state.vote);
  writer.uint32(VARINT_3);
  writer.number64(state.commit);
}

export function decodeHardState(reader: WireReader): HardState {
  let term = 0;
  let vote = NONE;
  let commit = 0;
  while (reader.position < reader.end) {
    const tag = reader.uint32();
    if (tag === VARINT_1) term = readCounter(reader);
    else if (tag === VARINT_2) vote = reader.uint64();
    else if (tag === VARINT_3) commit = readCounter(reader);
    else reader.skip(tag);
  }
  return { term, vote, commit };
}

function writeIds(tag: number, ids: readonly bigint[], writer: WireWriter): void {
  for (const id of ids) {
    writer.uint32(tag);
    writer.bigint64(id);
  }
}

/** Identities are written one by one (unpacked), and autoLeave always. */
export function encodeConfState(state: ConfState, writer: WireWriter): void {
  writeIds(VARINT_1, state.voters, writer);
  writeIds(VARINT_2, state.learners, writer);
  writeIds(VARINT_3, state.votersOutgoing, writer);
  writeIds(VARINT_4, state.learnersNext, writer);
  writer.uint32(VARINT_5);
  writer.bool(state.autoLeave);
}

/** Takes lists of identities packed and unpacked. */
export function decodeConfState(reader: WireReader): ConfState {
  const lists: [bigint[], bigint[], bigint[], bigint[]] = [[], [], [], []];
  let autoLeave = false;
  while (reader.position < reader.end) {
    const tag = reader.uint32();
    const list = lists[(tag >>> 3) - 1];
    if (tag === VARINT_5) autoLeave = reader.bool();
    else if (list !== undefined && (tag & 7) === 0) list.push(reader.uint64());
    else if (list !== undefined && (tag & 7) === 2) {
      const packed = reader.nested();
      while (packed.position < packed.end) list.push(packed.uint64());
    } else reader.skip(tag);
  }
  const [voters, learners, votersOutgoing, learnersNext] = lists;
  return { voters, learners, votersOutgoing, learnersNext, autoLeave };
}

function writeMetadata(metadata: SnapshotMetadata, writer: WireWriter): void {
  writer.uint32(BYTES_1);
  const start = writer.open();
  encodeConfState(metadata.confState, writer);
  writer.close(start);
  writer.uint32(VARINT_2);
  writer.number64(metadata.index);
  writer.uint32(VARINT_3);
  writer.number64(metadata.term);
}

function readMetadata(reader: WireReader): SnapshotMetadata {
  let confState = EMPTY_CONF_STATE;
  let index = 0;
  let term = 0;
  while (reader.position < reader.end) {
    const tag = reader.uint32();
    if (tag === BYTES_1) confState = decodeConfState(reader.nested());
    else if (tag === VARINT_2) index = readCounter(reader);
    else if (tag === VARINT_3) term = readCounter(reader);
    else reader.skip(tag);
  }
  return { confState, index, term };
}

export function encodeSnapshot(snapshot: Snapshot, writer: WireWriter): void {
  if (snapshot.data.length !== 0) {
    writer.uint32(BYTES_1);
    writer.bytes(snapshot.data);
  }
  writer.uint32(BYTES_2);
  const start = writer.open();
  writeMetadata(snapshot.metadata, writer);
  writer.close(start);
}

/** The data shares memory with the input. */
export function decodeSnapshot(reader: WireReader): Snapshot {
  let data = EMPTY_BYTES;
  let metadata: SnapshotMetadata = { confState: EMPTY_CONF_STATE, index: 0, term: 0 };
  while (reader.position < reader.end) {
    const tag = reader.uint32();
    if (tag === BYTES_1) data = reader.bytes();
    else if (tag === BYTES_2) metadata = readMetadata(reader.nested());
    else reader.skip(tag);
  }
  return { data, metadata };
}

function writeCounter(tag: number, value: number, writer: WireWriter): void {
  if (value === 0) return;
  writer.uint32(tag);
  writer.number64(value);
}

function writeId(tag: number, value: bigint, writer: WireWriter): void {
  if (value === NONE) return;
  writer.uint32(tag);
  writer.bigint64(value);
}

// With the field names of a message, this object would share its hidden class. V8 replaces that when a
// counter outgrows a small integer, and then deoptimizes the functions below again and again.
const MESSAGE = {
  typeTag: VARINT_1,
  toTag: VARINT_2,
  fromTag: VARINT_3,
  termTag: VARINT_4,
  logTermTag: VARINT_5,
  indexTag: (6 << 3) | 0,
  entriesTag: (7 << 3) | 2,
  commitTag: (8 << 3) | 0,
  snapshotTag: (9 << 3) | 2,
  rejectTag: (10 << 3) | 0,
  rejectHintTag: (11 << 3) | 0,
  contextTag: (12 << 3) | 2,
  voteTag: (13 << 3) | 0,
  responsesTag: (14 << 3) | 2,
} as const;

/** Zero fields other than the type are left out. */
export function encodeMessage(message: Message, writer: WireWriter): void {
  writer.uint32(MESSAGE.typeTag);
  writer.uint32(message.type);
  writeId(MESSAGE.toTag, message.to, writer);
  writeId(MESSAGE.fromTag, message.from, writer);
  writeCounter(MESSAGE.termTag, message.term, writer);
  writeCounter(MESSAGE.logTermTag, message.logTerm, writer);
  writeCounter(MESSAGE.indexTag, message.index, writer);
  for (const entry of message.entries) {
    openEntry(entry, writer);
    writer.raw(entry.data);
  }
  writeCounter(MESSAGE.commitTag, message.commit, writer);
  if (message.snapshot !== undefined) {
    writeNested(MESSAGE.snapshotTag, encodeSnapshot, message.snapshot, writer);
  }
  if (message.reject) {
    writer.uint32(MESSAGE.rejectTag);
    writer.bool(true);
  }
  writeCounter(MESSAGE.rejectHintTag, message.rejectHint, writer);
  if (message.context !== undefined) {
    writer.uint32(MESSAGE.contextTag);
    writer.bytes(message.context);
  }
  writeId(MESSAGE.voteTag, message.vote, writer);
  for (const response of message.responses ?? []) {
    writeNested(MESSAGE.responsesTag, encodeMessage, response, writer);
  }
}

/** The encoding of a message in pieces, among which are the entries' data themselves. */
export function messagePieces(message: Message): Uint8Array[] {
  const entries = message.entries.flatMap((entry) => [encoded(openEntry, entry), entry.data]);
  return [encoded(encodeMessage, { ...message, entries: [] }), ...entries];
}

/** Writes a message's field for an entry, up to its data. */
function openEntry(entry: Entry, writer: WireWriter): void {
  writer.uint32(MESSAGE.entriesTag);
  writer.uint32(entrySize(entry));
  encodeEntryHead(entry, writer);
}

function writeNested<T>(
  tag: number,
  write: (value: T, writer: WireWriter) => void,
  value: T,
  writer: WireWriter,
): void {
  writer.uint32(tag);
  const start = writer.open();
  write(value, writer);
  writer.close(start);
}

/** Responses are not sent between members; deeper nesting than this is an attack. */
const RESPONSE_DEPTH_MAX = 1;

/** Entries, snapshot and context share memory with the input. */
export function decodeMessage(reader: WireReader, depth = 0): Message {
  if (depth > RESPONSE_DEPTH_MAX) throw new WireError("raft message nested too deeply");
  const entries: Entry[] = [];
  const responses: Message[] = [];
  const message = draftMessage(MessageType.MsgHup, NONE);
  message.entries = entries;
  while (reader.position < reader.end) {
    const tag = reader.uint32();
    if (tag === MESSAGE.entriesTag) entries.push(decodeEntry(reader.nested()));
    else if (tag === MESSAGE.responsesTag) {
      responses.push(decodeMessage(reader.nested(), depth + 1));
    } else readMessageField(message, tag, reader);
  }
  if (responses.length > 0) message.responses = responses;
  return message;
}

function readMessageField(message: MessageDraft, tag: number, reader: WireReader): void {
  switch (tag) {
    case MESSAGE.typeTag:
      message.type = messageType(reader.uint32());
      return;
    case MESSAGE.toTag:
      message.to = reader.uint64();
      return;
    case MESSAGE.fromTag:
      message.from = reader.uint64();
      return;
    case MESSAGE.termTag:
      message.term = readCounter(reader);
      return;
    case MESSAGE.logTermTag:
      message.logTerm = readCounter(reader);
      return;
    case MESSAGE.indexTag:
      message.index = readCounter(reader);
      return;
    case MESSAGE.commitTag:
      message.commit = readCounter(reader);
      return;
    case MESSAGE.snapshotTag:
      message.snapshot = decodeSnapshot(reader.nested());
      return;
    case MESSAGE.rejectTag:
      message.reject = reader.bool();
      return;
    case MESSAGE.rejectHintTag:
      message.rejectHint = readCounter(reader);
      return;
    case MESSAGE.contextTag:
      message.context = reader.bytes();
      return;
    case MESSAGE.voteTag:
      message.vote = reader.uint64();
      return;
    default:
      reader.skip(tag);
  }
}

const MESSAGE_TYPES: ReadonlyMap<number, MessageType> = new Map(
  Object.values(MessageType).map((type) => [type, type]),
);

function messageType(value: number): MessageType {
  const type = MESSAGE_TYPES.get(value);
  if (type === undefined) throw new WireError(`unknown raft message type ${value}`);
  return type;
}

export {
  asConfChangeV2,
  decodeConfChange,
  decodeConfChangeEntry,
  decodeConfChangeV2,
  encodeConfChange,
  encodeConfChangeV2,
} from "./conf-change-codec.ts";
