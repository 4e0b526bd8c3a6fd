// SPDX-License-Identifier: Apache-2.0

import { copyBytes, EMPTY_BYTES } from "../../base/bytes.ts";
import {
  ETCD_TABLES,
  type EtcdTable,
  etcdValueEnd,
  isKeyedByName,
  type PinnedView,
  rowsByName,
} from "../../core/backend/index.ts";
import type { DatabaseWriter } from "../../core/etcd-db/index.ts";

/** A step of an export ends after this many bytes of rows. */
const STEP_BYTES = 256 * 1024;

/** Rows that replace the store's or are added to them, by table; without a value, a row is omitted. */
export type ExportEdits = ReadonlyMap<
  string,
  readonly { readonly key: Uint8Array; readonly value: Uint8Array | undefined }[]
>;

/**
 * Writes the rows of one committed state as the buckets of an etcd database. Edited tables are
 * small; `key`, users and roles are not edited.
 */
export function exportRows(
  view: Pick<PinnedView, "scan">,
  writer: DatabaseWriter,
  edits: ExportEdits = new Map(),
): void {
  for (const _ of exportSteps(view, writer, edits));
}

/** Does the work of `exportRows`, and yields after each step. */
export function* exportSteps(
  view: Pick<PinnedView, "scan">,
  writer: DatabaseWriter,
  edits: ExportEdits = new Map(),
): Generator<void, void> {
  for (const table of ETCD_TABLES) {
    writer.openBucket(table);
    if (isKeyedByName(table)) {
      for (const { key, value } of rowsByName(view, table)) writer.put(key, value);
      continue;
    }
    const edited = edits.get(table);
    if (edited !== undefined) {
      putEdited(view, writer, table, edited);
      continue;
    }
    for (let from: Uint8Array | undefined = EMPTY_BYTES; from !== undefined;) {
      from = putSome(view, writer, table, from);
      yield;
    }
  }
}

/** Returns the key at which to continue; undefined at the end of the table. */
function putSome(
  view: Pick<PinnedView, "scan">,
  writer: DatabaseWriter,
  table: EtcdTable,
  from: Uint8Array,
): Uint8Array | undefined {
  const hasTrailers = table === "key";
  let next: Uint8Array | undefined;
  let bytes = 0;
  view.scan(table, from, undefined, (keys, keyStart, keyEnd, values, start, end) => {
    const valueEnd = hasTrailers ? etcdValueEnd(values, start, end) : end;
    writer.putPair(keys, keyStart, keyEnd, values, start, valueEnd);
    bytes += keyEnd - keyStart + end - start;
    if (bytes < STEP_BYTES) return true;
    next = Buffer.concat([keys.subarray(keyStart, keyEnd), Uint8Array.of(0)]);
    return false;
  });
  return next;
}

function putEdited(
  view: Pick<PinnedView, "scan">,
  writer: DatabaseWriter,
  table: EtcdTable,
  edits: readonly { readonly key: Uint8Array; readonly value: Uint8Array | undefined }[],
): void {
  const rows = new Map<string, Uint8Array>();
  const nameOf = (key: Uint8Array): string => Buffer.from(key).toString("latin1");
  view.scan(table, EMPTY_BYTES, undefined, (keys, keyStart, keyEnd, values, start, end) => {
    rows.set(nameOf(keys.subarray(keyStart, keyEnd)), copyBytes(values.subarray(start, end)));
    return true;
  });
  for (const { key, value } of edits) {
    if (value === undefined) rows.delete(nameOf(key));
    else rows.set(nameOf(key), value);
  }
  for (const name of [...rows.keys()].sort()) {
    writer.put(Buffer.from(name, "latin1"), rows.get(name) ?? EMPTY_BYTES);
  }
}
