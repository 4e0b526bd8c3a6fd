// SPDX-License-Identifier: Apache-2.0

import { META_KEYS } from "../../api/storage-schema.ts";
import type { BoltReader } from "../bolt/index.ts";

/** The last log entry that a database has applied; 0 for what it does not record. */
export function readAppliedEntry(reader: BoltReader): { index: number; term: number } {
  const numberAt = (key: Uint8Array): number => {
    const value = reader.bucket("meta")?.get(key);
    if (value?.length !== 8) return 0;
    return Number(new DataView(value.buffer, value.byteOffset, 8).getBigUint64(0));
  };
  return { index: numberAt(META_KEYS.consistentIndex), term: numberAt(META_KEYS.term) };
}
