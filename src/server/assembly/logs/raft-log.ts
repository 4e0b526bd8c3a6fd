// SPDX-License-Identifier: Apache-2.0

import type { Logger, LogLevel } from "../../../base/contracts/logger.ts";
import type { RaftLogger } from "../../../core/raft/index.ts";

const CALLER = "raft";
/**
 * Said whenever a commit index is stored behind entries that are still being written, so with many
 * writes of a cluster. Go etcd stores one after the other, and never says it.
 */
const STORED_TWICE = "missing from unstable log; ignoring";

/** Passes raft's messages to the member's log. */
export function raftLog(logger: Logger): RaftLogger {
  const say = (level: LogLevel) => (text: string) => logger.log(level, CALLER, text);
  const info = (text: string): void => {
    logger.log(text.endsWith(STORED_TWICE) ? "debug" : "info", CALLER, text);
  };
  return { debug: say("debug"), info, warn: say("warn"), error: say("error") };
}
