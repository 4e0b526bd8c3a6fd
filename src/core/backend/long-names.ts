// SPDX-License-Identifier: Apache-2.0
//
// etcd stores a user or a role under its name, which can be longer than a key of the store. Such a
// row gets a key of the start of the name and its digest. The row itself has the complete name (ADR 81).

import { compareBytes, copyBytes, EMPTY_BYTES } from "../../base/bytes.ts";
import { sha1 } from "../../base/sha1.ts";
import { WireReader } from "../../base/wire-reader.ts";
import { KEY_BYTES_MAX, type PinnedView } from "./backend.ts";
import type { Table } from "./tables.ts";

export const isKeyedByName = (table: Table): boolean =>
  table === "authUsers" || table === "authRoles";

/** The store's key for a row that has this key in etcd's database. */
export function storeKey(table: Table, key: Uint8Array): Uint8Array {
  if (key.length <= KEY_BYTES_MAX || !isKeyedByName(table)) return key;
  const digest = sha1(key);
  return Buffer.concat([key.subarray(0, KEY_BYTES_MAX - digest.length), digest]);
}

/** Copies of all users or roles, with the keys and in the order of etcd's database. */
export function rowsByName(view: Pick<PinnedView, "scan">, table: Table) {
  const rows: { key: Uint8Array; value: Uint8Array }[] = [];
  view.scan(table, EMPTY_BYTES, undefined, (keys, keyStart, keyEnd, values, start, end) => {
    const stored = copyBytes(keys.subarray(keyStart, keyEnd));
    const value = copyBytes(values.subarray(start, end));
    // The name is the first field of a user and of a role, after a tag of one byte.
    const key = stored.length < KEY_BYTES_MAX ? stored : new WireReader(value, 1).bytes();
    rows.push({ key, value });
    return true;
  });
  return rows.sort((one, other) => compareBytes(one.key, other.key));
}
