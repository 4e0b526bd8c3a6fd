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

/** Why age would encrypt no file to these valid public keys together; undefined if it would. */
export function recipientsProblem(keys: readonly string[]): string | undefined {
  // The alphabet of Bech32 lacks "1", so no X25519 key has this prefix.
  const postQuantum = keys.filter((key) => key.startsWith("age1pq1")).length;
  if (postQuantum === 0 || postQuantum === keys.length) return undefined;
  return (
    "--backup-recipients mixes post-quantum keys (age1pq1...) with X25519 keys, which would " +
    "cancel their protection; list keys of one kind"
  );
}
