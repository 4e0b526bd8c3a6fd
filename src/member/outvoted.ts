// SPDX-License-Identifier: Apache-2.0
//
// A store whose pages are intact, but whose keys a majority of the members has contradicted.

import { CorruptionError } from "../core/backend/index.ts";

/** For messages only. */
export const OUTVOTED_TEXT = "differ from those of a majority of the members";

/** As a mismatch, the finding does not suspend compactions. */
export function outvotedError(keys = "its keys"): CorruptionError {
  const error = new CorruptionError(`${keys} ${OUTVOTED_TEXT}`);
  return Object.assign(error, { isMismatch: true, isOutvoted: true });
}
