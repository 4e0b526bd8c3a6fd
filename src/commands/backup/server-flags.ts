// SPDX-License-Identifier: Apache-2.0

import { textFlag } from "../../cli/flags/flag.ts";
import { backupFlags } from "../observe/server-flags.ts";

/** The flags that mean the same as the server's. */
export const serverFlags = {
  ...backupFlags,
  "backup-command": textFlag("shell command to run for each new file, as for the server"),
  "listen-metrics-urls": textFlag("http:// URLs for /metrics and /health"),
};
