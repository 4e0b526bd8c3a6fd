// SPDX-License-Identifier: Apache-2.0

import { encodeRevision } from "../../base/revision-key.ts";
import type { Backend } from "../backend/index.ts";
import { Head } from "./head.ts";
import { PairFields } from "./kv-view.ts";

/** The keys that the next step of a range will visit. */
export interface NextRead {
  readonly from: Uint8Array;
  readonly to: Uint8Array | undefined;
  readonly keys: number;
  readonly needsValues: boolean;
}

/**
 * The keys in the table `key` of the current values that such a step reads from there. Earlier revisions,
 * deleted keys and very long keys are not covered.
 */
export function valueRowsOf(
  backend: Pick<Backend, "prepareScan" | "scan">,
  { from, to, keys, needsValues }: NextRead,
): Uint8Array[] {
  if (!needsValues || !backend.prepareScan("head", keys)) return [];
  const head = new Head();
  const fields = new PairFields();
  const rows: Uint8Array[] = [];
  let left = keys;
  backend.scan("head", from, to, (_keys, _keyStart, _keyEnd, values, start, end) => {
    head.read(values, start);
    if (head.apart) {
      fields.read(values, head.keyValueStart, end);
      rows.push(encodeRevision(fields.modRevision, head.sub, false));
    }
    return --left > 0;
  });
  return rows;
}
