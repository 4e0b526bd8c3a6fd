// SPDX-License-Identifier: Apache-2.0

import type { WatchCreateRequest } from "../../../api/gen/etcdserverpb.ts";
import type { Init } from "../../../api/message-codec.ts";
import { encodeText } from "../../../base/byte-text.ts";
import { prefixRange } from "../../../base/key-range.ts";
import { badArguments } from "../../../cli/failures/exit-code.ts";
import type { FlagValues } from "../../../cli/flags/flag.ts";
import type { CallOptions } from "../../../client/index.ts";
import type { WatchWords } from "./watch-words.ts";

/** Makes a watch end if its member loses the leader. */
export const WANTS_LEADER: CallOptions = { metadata: { hasleader: "true" } };

/** @throws {CommandFailure} for invalid combinations of flags and words */
export function watchRequest(values: FlagValues, words: WatchWords): Init<WatchCreateRequest> {
  return {
    ...watchRange(words, values.bool("prefix")),
    startRevision: values.counter("rev"),
    prevKv: values.bool("prev-kv"),
    progressNotify: values.bool("progress-notify"),
  };
}

function watchRange(words: WatchWords, prefix: boolean): Init<WatchCreateRequest> {
  if (prefix) {
    if (words.rangeEnd !== undefined) {
      const text = "`range_end` and `--prefix` are mutually exclusive";
      throw badArguments(text);
    }
    return prefixRange(words.key);
  }
  const key = encodeText(words.key);
  // An empty key means the first possible key: the server accepts no empty one.
  const rangeEnd = words.rangeEnd === undefined ? undefined : encodeText(words.rangeEnd);
  return { key: key.length === 0 ? Uint8Array.of(0) : key, rangeEnd };
}
