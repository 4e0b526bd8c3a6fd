// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import { openFilesMax } from "../telemetry/index.ts";

const CALLER = "clients/connection-limit.ts";
/** Kept back for the log, the store and connections between members, as in etcd. */
const FILES_RESERVED = 150;

/** How many clients may be connected, and the callback for a connection beyond that. */
export interface ConnectionLimit {
  readonly connectionsMax: number;
  /** Called once each time that no further connection is taken. */
  full(): void;
}

/**
 * Leaves a member the files that it needs, however many clients come: without them it could write
 * no log. Throws when the system allows too few for any client.
 */
export function connectionLimit(logger: Logger, filesMax = openFilesMax()): ConnectionLimit {
  const connectionsMax = filesMax - FILES_RESERVED;
  if (connectionsMax <= 0) {
    throw new Error(
      `the process may open ${filesMax} files, and needs more than ${FILES_RESERVED}: ` +
        "raise the limit (ulimit -n, or LimitNOFILE= of the systemd unit)",
    );
  }
  return {
    connectionsMax,
    full: () => {
      const fields = { connections: connectionsMax, "open-files-limit": filesMax };
      const text =
        "too many clients are connected, refusing further ones; " +
        "raise the limit of open files or close connections";
      logger.log("warn", CALLER, text, fields);
    },
  };
}
