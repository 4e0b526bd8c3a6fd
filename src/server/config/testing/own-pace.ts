// SPDX-License-Identifier: Apache-2.0

import type { BackendTuning } from "../backend-tuning.ts";

/** For 0, the member chooses a value by its load. */
export const ownPace: BackendTuning = {
  commitMs: 0,
  commitOperations: 0,
  compactionRows: 0,
  compactionPauseMs: 0,
};
