// SPDX-License-Identifier: Apache-2.0
//
// For speed, these files write protobuf by hand. Each gets a message with every field of `proto` set, and must
// reproduce it. If a test fails after a change of `proto`, add the field to the file that the test names.

import { expect, test } from "vitest";
import * as api from "../../src/api/gen/etcdserverpb.ts";
import { Event, KeyValue } from "../../src/api/gen/mvccpb.ts";
import { WireReader } from "../../src/base/wire-reader.ts";
import { WireWriter } from "../../src/base/wire-writer.ts";
import { decodeRequest, type OperationResult, writeRequest } from "../../src/core/apply/index.ts";
import { PutEvent, TombstoneEvent } from "../../src/core/mvcc/event.ts";
import { KvView, writeKeyValue } from "../../src/core/mvcc/kv-view.ts";
import { type HistorySource, OutgoingEvent } from "../../src/core/mvcc/watch/event.ts";
import * as raft from "../../src/core/raft/codec.ts";
import { RecordEncoder } from "../../src/core/wal/encoder.ts";
import { writeKv, writeResultBody } from "../../src/server/grpc/kv/kv-encoding.ts";
import { HeaderWriter, responseHeader } from "../../src/server/grpc/response-header.ts";
import { WatchEncoder } from "../../src/server/grpc/watch/watch-encoding.ts";
import * as raftpb from "../support/gen/raftpb.ts";
import { everyField, everyFieldBytes, protoTypes } from "../support/harness/every-field.ts";

function written(write: (writer: WireWriter) => void): Uint8Array {
  const writer = new WireWriter();
  write(writer);
  return new Uint8Array(writer.view());
}

function viewOf(kv: KeyValue): KvView {
  const bytes = KeyValue.encode(kv);
  return new KvView(bytes, 0, bytes.length);
}

const namesIn = (typeName: string): string[] => Object.keys(protoTypes.lookupType(typeName).fields);

test("server/grpc/response-header.ts has every field of a header", () => {
  const header = everyField(api.ResponseHeader);
  const { clusterId, memberId, revision, raftTerm } = header;
  const headers = new HeaderWriter(clusterId, memberId);
  const bytes = written((writer) => headers.write(writer, revision, raftTerm));
  expect(api.PutResponse.decode(bytes).header).toEqual(header);
  const replica = { clusterId, memberId, status: () => ({ term: raftTerm }) };
  expect(responseHeader(replica as Parameters<typeof responseHeader>[0], revision)).toEqual(header);
});

test("core/mvcc/kv-view.ts has every field of a pair", () => {
  const kv = everyField(KeyValue);
  const { key, value, createRevision, modRevision, version, lease } = viewOf(kv);
  const bytes = new Uint8Array(200);
  const end = writeKeyValue(bytes, 0, key, value, createRevision, modRevision, version, lease);
  expect(bytes.subarray(0, end)).toEqual(new Uint8Array(KeyValue.encode(kv)));
});

function resultOf(operation: api.ResponseOp): OperationResult {
  const { responseRange, responsePut, responseDeleteRange, responseTxn } = operation;
  const response = responseRange ?? responsePut ?? responseDeleteRange ?? responseTxn;
  const revision = response?.header?.revision ?? 0;
  // Inside a transaction, etcd sets only the revision of a header.
  Object.assign(response ?? {}, { header: api.ResponseHeader.create({ revision }) });
  if (responseRange) {
    const [{ more, count }, kvs] = [responseRange, responseRange.kvs.map(viewOf)];
    return { kind: "range", revision, kvs, pairs: kvs.length, projection: "full", more, count };
  }
  if (responsePut)
    return { kind: "put", revision, previous: responsePut.prevKv && viewOf(responsePut.prevKv) };
  if (responseDeleteRange) {
    const { deleted, prevKvs } = responseDeleteRange;
    return { kind: "deleteRange", revision, deleted, previous: prevKvs.map(viewOf) };
  }
  const { succeeded, responses } = responseTxn ?? expect.unreachable("a new kind of operation");
  return { kind: "txn", revision, succeeded, responses: responses.map(resultOf) };
}

test("server/grpc/kv/kv-encoding.ts has every field of a response and of a pair", () => {
  const responseTxn = everyField(api.TxnResponse);
  const result = resultOf(api.ResponseOp.create({ responseTxn }));
  const bytes = written((writer) => writeResultBody(writer, result));
  expect(api.TxnResponse.decode(bytes)).toEqual({ ...responseTxn, header: undefined });
  const kv = everyField(KeyValue, "value");
  const keyOnly = written((writer) => writeKv(writer, 2, viewOf(kv), "withoutValue"));
  expect(api.PutResponse.decode(keyOnly).prevKv).toEqual(kv);
});

test("core/mvcc/watch/event.ts has every field of an event", () => {
  for (const Stored of [PutEvent, TombstoneEvent]) {
    const event = everyField(Event, Stored === PutEvent ? "type" : undefined);
    const [kv, previous] = [KeyValue.encode(event.kv ?? {}), KeyValue.encode(event.prevKv ?? {})];
    const history = { getAt: () => previous } as unknown as HistorySource;
    const field = new OutgoingEvent(new Stored(kv, 0, kv.length, 2, 0), history).field(true);
    expect(api.WatchResponse.decode(new Uint8Array(field)).events).toEqual([event]);
  }
});

test("server/grpc/watch/watch-encoding.ts has every field of a watch response", () => {
  const response = everyField(api.WatchResponse);
  const { header = expect.unreachable(), watchId, compactRevision, cancelReason } = response;
  const encoder = new WatchEncoder(header.clusterId, header.memberId, () => header.raftTerm);
  const events = [api.WatchResponse.encode({ events: response.events })];
  // No single response has all fields, and a decoder merges consecutive messages.
  const all = written((writer) => {
    writer.raw(encoder.control(header.revision, { created: true }));
    writer.raw(encoder.compacted(watchId, header.revision, compactRevision, cancelReason));
    writer.raw(encoder.events(0n, header.revision, events, true));
  });
  expect(api.WatchResponse.decode(all)).toEqual(response);
});

test("core/apply/request.ts has every field of an entry's header, and every kind of request", () => {
  const header = everyField(api.RequestHeader);
  const caller = { username: header.username, authRevision: header.authRevision };
  const id = { high: 0, low: Number(header.ID) };
  const bytes = written((writer) => writeRequest(writer, "put", new Uint8Array(), id, caller));
  expect(api.InternalRaftRequest.decode(bytes).header).toEqual(header);
  const entry = protoTypes.lookupType(api.InternalRaftRequest.typeName);
  for (const { name, resolvedType } of entry.fieldsArray) {
    if (resolvedType === null || name === "header") continue;
    const { request } = decodeRequest(entry.encode({ [name]: {} }).finish());
    expect(request.kind, name).not.toBe("unsupported");
  }
});

test("core/raft/codec.ts and conf-change-codec.ts have every field of Raft's messages", () => {
  const check = <T>(
    codec: { typeName: string; decode: (bytes: Uint8Array) => unknown },
    decode: (bytes: Uint8Array) => T,
    encode: (value: T, writer: WireWriter) => void,
  ): void => {
    const bytes = everyFieldBytes(codec.typeName);
    const again = written((writer) => encode(decode(bytes), writer));
    expect(codec.decode(again), codec.typeName).toEqual(codec.decode(bytes));
  };
  check(raftpb.Message, (bytes) => raft.decodeMessage(new WireReader(bytes)), raft.encodeMessage);
  const decodeState = (bytes: Uint8Array) => raft.decodeHardState(new WireReader(bytes));
  check(raftpb.HardState, decodeState, raft.encodeHardState);
  check(raftpb.ConfChange, raft.decodeConfChange, raft.encodeConfChange);
  check(raftpb.ConfChangeV2, raft.decodeConfChangeV2, raft.encodeConfChangeV2);
});

test("core/wal/encoder.ts has every field of a record, an entry and a snapshot record", () => {
  const dataOf = (write: (encoder: RecordEncoder) => void): Uint8Array => {
    const encoder = new RecordEncoder(0);
    write(encoder);
    const frame = Buffer.from(encoder.view());
    const record = protoTypes.lookupType("walpb.Record").decode(frame.subarray(8), frame[0]);
    expect(Object.keys(record)).toEqual(namesIn("walpb.Record"));
    return new Uint8Array(record["data"]);
  };
  const entry = raft.decodeEntry(new WireReader(everyFieldBytes("raftpb.Entry")));
  expect(raftpb.Entry.decode(dataOf((it) => it.entry(entry)))).toEqual(everyField(raftpb.Entry));
  const confState = raft.decodeConfState(new WireReader(everyFieldBytes("raftpb.ConfState")));
  const data = dataOf((it) => it.snapshot(1, 2, confState));
  const snapshot = protoTypes.lookupType("walpb.Snapshot").decode(data);
  expect(Object.keys(snapshot)).toEqual(namesIn("walpb.Snapshot"));
});

// These write or read a field or two inside a connection or a command, where no test can set the others.
test.each([
  ["server/grpc/kv/range-stream-service.ts", "RangeStreamResponse", "range_response"],
  [
    "server/grpc/maintenance/snapshot.ts",
    "SnapshotResponse",
    "header remaining_bytes blob version",
  ],
  ["commands/ctl/lease/revoke.ts", "ResponseHeader", "cluster_id member_id revision raft_term"],
])("%s was written for every field of %s", (_, name, fields) => {
  expect(namesIn(`etcdserverpb.${name}`).join(" ")).toBe(fields);
});
