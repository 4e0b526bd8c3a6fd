// SPDX-License-Identifier: Apache-2.0

import { bech32 } from "@scure/base";

/** The keys that age-keygen makes, by their prefix: X25519, and post-quantum ones. */
const KEYS: ReadonlyMap<string, { kind: "public" | "private"; bytes: number }> = new Map([
  ["age", { kind: "public", bytes: 32 }],
  ["age1pq", { kind: "public", bytes: 1216 }],
  ["AGE-SECRET-KEY-", { kind: "private", bytes: 32 }],
  ["AGE-SECRET-KEY-PQ-", { kind: "private", bytes: 32 }],
] as const);

/** Which half of a key pair of age this is, if its checksum is valid. */
export function ageKeyKind(text: string): "public" | "private" | undefined {
  const decoded = bech32.decodeUnsafe(text, false);
  const key = decoded && KEYS.get(text.slice(0, decoded.prefix.length));
  if (!decoded || !key) return undefined;
  return (bech32.fromWordsUnsafe(decoded.words) || []).length === key.bytes ? key.kind : undefined;
}
