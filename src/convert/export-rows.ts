// SPDX-License-Identifier: Apache-2.0

import { copyBytes, EMPTY_BYTES } from "../base/bytes.ts";
import { ETCD_TABLES, etcdValueEnd, type PinnedView } from "../core/backend/index.ts";
import type { DatabaseWriter } from "../core/etcd-db/index.ts";

/** Rows that replace the store's or are added to them, by table; without a value, a row is omitted. */
export type ExportEdits = ReadonlyMap<
  string,
  readonly { readonly key: Uint8Array; readonly value: Uint8Array | undefined }[]
>;

/**
 * Writes the rows of one committed state as the buckets of an etcd database. Edited tables are
 * small; `key` is not edited.
 */
export function exportRows(
  view: Pick<PinnedView, "scan">,
  writer: DatabaseWriter,
  edits: ExportEdits = new Map(),
): void {
  for (const table of ETCD_TABLES) {
    writer.openBucket(table);
    const edited = edits.get(table);
    if (edited !== undefined) {
      putEdited(view, writer, table, edited);
      continue;
    }
    const hasTrailers = table === "key";
    view.scan(table, EMPTY_BYTES, undefined, (keys, keyStart, keyEnd, values, start, end) => {
      const valueEnd = hasTrailers ? etcdValueEnd(values, start, end) : end;
      writer.putPair(keys, keyStart, keyEnd, values, start, valueEnd);
      return true;
    });
  }
}

function putEdited(
  view: Pick<PinnedView, "scan">,
  writer: DatabaseWriter,
  table: (typeof ETCD_TABLES)[number],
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
