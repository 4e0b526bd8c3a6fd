// SPDX-License-Identifier: Apache-2.0

import type { ServerConfig } from "../config/index.ts";

/** The current configuration, for settings that a reload can change. */
export interface LiveConfig {
  current: ServerConfig;
}
