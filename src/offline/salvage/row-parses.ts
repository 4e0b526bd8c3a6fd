// SPDX-License-Identifier: Apache-2.0

import { Role, User } from "../../api/gen/authpb.ts";
import { Lease } from "../../api/gen/leasepb.ts";
import { isRevisionKey } from "../../base/revision-key.ts";
import { WireReader } from "../../base/wire-reader.ts";
import { etcdValue } from "../../core/backend/index.ts";
import { Head, KvView } from "../../core/mvcc/index.ts";

const head = new Head();

/** Whether a row has the form that a member would have to decode. */
export function parses(table: string, key: Uint8Array, row: Uint8Array): boolean {
  if (table === "key" && !isRevisionKey(key)) return false;
  try {
    decode(table, row);
    return true;
  } catch {
    return false;
  }
}

function decode(table: string, row: Uint8Array): unknown {
  if (table === "key") return new KvView(row, 0, etcdValue(table, row).length).key;
  if (table === "lease") return Lease.decode(row);
  if (table === "authUsers") return User.read(WireReader.lenient(row));
  if (table === "authRoles") return Role.read(WireReader.lenient(row));
  if (table === "members") return JSON.parse(Buffer.from(row).toString());
  if (!/^(?:head|grave)(?:Long)?$/.test(table)) return undefined;
  head.read(row, 0);
  return new KvView(row, head.keyValueStart, row.length).key;
}
