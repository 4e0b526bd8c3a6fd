// SPDX-License-Identifier: Apache-2.0

import { bech32 } from "@scure/base";

const KEY_BYTES = 32;

/** Which half of an X25519 key pair of age this is, if its checksum is valid. */
export function ageKeyKind(text: string): "public" | "private" | undefined {
  const decoded = bech32.decodeUnsafe(text);
  if (!decoded || (bech32.fromWordsUnsafe(decoded.words) || []).length !== KEY_BYTES) return;
  if (decoded.prefix === "age" && text.startsWith("age1")) return "public";
  return decoded.prefix === "age-secret-key-" && text.startsWith("AGE-") ? "private" : undefined;
}
