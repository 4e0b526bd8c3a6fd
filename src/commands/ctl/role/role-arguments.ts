// SPDX-License-Identifier: Apache-2.0

import { encodeText } from "../../../base/byte-text.ts";
import { EMPTY_BYTES } from "../../../base/bytes.ts";
import { prefixEnd } from "../../../base/key-range.ts";
import { ZERO_BYTE } from "../../../base/prefix-end.ts";
import type { Call } from "../../../cli/command.ts";
import { badArguments } from "../../../cli/failures/exit-code.ts";

export const NEEDS_NAME = "requires role name as its argument";

interface Keys {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

/** The range given by words and flags; an empty key with a flag means all keys. */
export function permittedKeys({ values }: Call, [first = "", end]: readonly string[]): Keys {
  const isPrefix = values.bool("prefix");
  const isFromKey = values.bool("from-key");
  if (isPrefix && isFromKey && (end === undefined || first === "")) {
    throw badArguments("--from-key and --prefix flags are mutually exclusive");
  }
  if (first === "")
    return { key: ZERO_BYTE, rangeEnd: isPrefix || isFromKey ? ZERO_BYTE : EMPTY_BYTES };
  const key = encodeText(first);
  if (end === undefined) {
    return { key, rangeEnd: isPrefix ? prefixEnd(key) : isFromKey ? ZERO_BYTE : EMPTY_BYTES };
  }
  if (isPrefix) throw badArguments("unexpected endkey argument with --prefix flag");
  if (isFromKey) throw badArguments("unexpected endkey argument with --from-key flag");
  return { key, rangeEnd: encodeText(end) };
}
