// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { systemTimers } from "../../platform/system-timers.ts";
import type { ServerConfig } from "../config/index.ts";
import { systemPlatform } from "./etcd.ts";

test.each([
  [100, true],
  [500, false],
])(
  "with a heartbeat interval of %i ms, jobs share a wake-up: %s",
  (heartbeatIntervalMs, isShared) => {
    const { timers } = systemPlatform({ heartbeatIntervalMs } as ServerConfig);
    expect(timers !== systemTimers).toBe(isShared);
  },
);
