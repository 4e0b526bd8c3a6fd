// SPDX-License-Identifier: Apache-2.0
//
// A store whose pages are intact, but whose keys a majority of the members has contradicted.

import { shellWord } from "../base/shell-word.ts";
import { CorruptionError } from "../core/backend/index.ts";

/** For messages only. */
export const OUTVOTED_TEXT = "differ from those of a majority of the members";

/** What the operator can do about a member whose data differs from its cluster's, and stays until then. */
export function choiceText(dataDir: string): string {
  return (
    `to replace its data with the others', run etcdx util rejoin --data-dir ${shellWord(dataDir)}; to keep ` +
    "its data instead, stop the others, and start it once with --force-new-cluster"
  );
}

/** As a mismatch, the finding does not suspend compactions. */
export function outvotedError(keys = "its keys"): CorruptionError {
  const error = new CorruptionError(`${keys} ${OUTVOTED_TEXT}`);
  return Object.assign(error, { isMismatch: true, isOutvoted: true });
}
