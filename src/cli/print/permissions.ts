// SPDX-License-Identifier: Apache-2.0

import { Permission, Permission_Type as Type } from "../../api/gen/authpb.ts";
import { decodeBytes, encodeText } from "../../base/byte-text.ts";
import { equalBytes } from "../../base/bytes.ts";
import { prefixEnd } from "../../base/key-range.ts";

type Keys = Pick<Permission, "key" | "rangeEnd">;

function isOpen(rangeEnd: Uint8Array): boolean {
  return rangeEnd.length === 1 && rangeEnd[0] === 0;
}

function rangeText({ key, rangeEnd }: Keys): string {
  const end = isOpen(rangeEnd) ? "<open ended>" : `${decodeBytes(rangeEnd)})`;
  return `[${decodeBytes(key)}, ${end}`;
}

/** The permissions of root, if a server does not return them. */
const EVERYTHING = Permission.create({ permType: Type.READWRITE, rangeEnd: Uint8Array.of(0) });

/** The permissions of a role, as lines for people. */
export function permissionLines(role: string, told: readonly Permission[]): Uint8Array {
  const permissions = role === "root" && told.length === 0 ? [EVERYTHING] : told;
  const lines = [`Role ${role}`];
  for (const [title, type] of [
    ["KV Read:", Type.READ],
    ["KV Write:", Type.WRITE],
  ] as const) {
    lines.push(title);
    for (const permission of permissions) {
      const { permType } = permission;
      if (permType === type || permType === Type.READWRITE) lines.push(`\t${keysText(permission)}`);
    }
  }
  return encodeText(`${lines.join("\n")}\n`);
}

function keysText(keys: Keys): string {
  const { key, rangeEnd } = keys;
  if (rangeEnd.length === 0) return decodeBytes(key);
  const isPrefix = key.length > 0 && equalBytes(prefixEnd(key), rangeEnd);
  return `${rangeText(keys)}${isPrefix ? ` (prefix ${decodeBytes(key)})` : ""}`;
}

/** The permission that was revoked from a role. */
export function revokedRange(role: string, keys: Keys): string {
  const what =
    keys.rangeEnd.length === 0 ? `key ${decodeBytes(keys.key)}` : `range ${rangeText(keys)}`;
  return `Permission of ${what} is revoked from role ${role}`;
}
