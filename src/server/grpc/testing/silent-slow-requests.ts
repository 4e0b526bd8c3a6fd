// SPDX-License-Identifier: Apache-2.0

import { silentLogger } from "../../../base/contracts/logger.ts";
import { TurnTimes } from "../../replica/index.ts";
import { SlowRequests } from "../slow-requests.ts";

/** Its clock stands still, so no request is slow. */
export function silentSlowRequests(): SlowRequests {
  return new SlowRequests({
    clock: { monotonicMs: () => 0, unixMs: () => 0 },
    logger: silentLogger,
    requestMs: 1000,
    applyMs: 1000,
    turns: new TurnTimes(),
    role: () => "alone",
    observeRange: () => {},
    observeRead: () => {},
  });
}
