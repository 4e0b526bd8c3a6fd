// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../../base/contracts/logger.ts";

const CALLER = "assembly/logs/large-change-log.ts";

/** A committed entry cannot be rejected. If it exceeds the memory, this line is all that explains the kill. */
export function largeChangeLog(logger: Logger) {
  return (revision: number, changes: number): void =>
    logger.log("warn", CALLER, "applying an entry that may exceed the memory limit", {
      revision,
      "changed-keys-so-far": changes,
      fix: "if the member is killed now, and again at each start, raise --memory-limit and the container's limit until it has applied this revision",
    });
}
