// SPDX-License-Identifier: Apache-2.0

import { binaryString } from "../../base/binary-string.ts";
import { folderCut } from "../../base/folder-sizes.ts";
import type { KeyRange } from "../../base/key-range.ts";
import { CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import type { KeySource } from "../../recovery/history/key-source.ts";

/** Folders with history that are kept in memory. */
const FOLDERS_MAX = 1_000_000;

/**
 * The bytes that a compaction would free, for the prefix and for each folder down to `depth` levels
 * below it, by their names as binary strings.
 */
export async function historySizes(
  source: KeySource,
  range: KeyRange,
  prefix: Uint8Array,
  depth: number,
): Promise<ReadonlyMap<string, number>> {
  const sizes = new Map<string, number>();
  for await (const { key, bytes } of source.superseded(range)) {
    let cut: number | undefined = prefix.length;
    for (let level = 0; cut !== undefined && level <= Math.max(depth, 0); level++) {
      const name = binaryString(key.subarray(0, cut));
      sizes.set(name, (sizes.get(name) ?? 0) + bytes);
      cut = folderCut(key, cut);
    }
    if (sizes.size > FOLDERS_MAX) {
      const text = `more than ${FOLDERS_MAX} folders have history; lower --depth, or omit --history`;
      throw new CommandFailure(ExitCode.error, text);
    }
  }
  return sizes;
}
