// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../../base/contracts/disk.ts";
import type { Logger } from "../../../base/contracts/logger.ts";
import type { Backend } from "../../../core/backend/index.ts";
import type { DataPaths } from "../data-dir.ts";
import {
  checkVersions,
  logStart,
  type MemberState,
  openLog,
  type StateOptions,
  stateOf,
} from "../member-state.ts";

/** Opens the existing log of a member and finds the member's position in it. */
export function reopenMember(
  disk: Disk,
  paths: DataPaths,
  backend: Backend,
  logger: Logger,
  options: StateOptions = {},
): MemberState {
  checkVersions(paths, backend, logger);
  const start = logStart(disk, paths);
  const { consistentIndex } = backend.boundary;
  const opened = openLog(disk, paths, { start, consistentIndex }, logger, options.wal);
  return stateOf(disk, paths, opened, backend, { ...options, logger });
}
