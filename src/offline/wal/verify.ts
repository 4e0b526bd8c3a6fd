// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import { Findings } from "../finding.ts";
import { memberPaths, refuseRunning, segmentsIn } from "./member-paths.ts";
import { checkSnapFiles } from "./snapshots.ts";
import { surveyWal, type WalSurvey } from "./survey.ts";

export interface WalLocation {
  readonly disk: Disk;
  readonly dataDir: string;
  readonly walDir: string;
}

export interface WalVerdict {
  readonly findings: Findings;
  readonly survey: WalSurvey;
}

/**
 * Reads a whole log, and its `.snap` files if they are next to it. Changes nothing. Throws an
 * `OperatingError` if there is no WAL, or a process is using it.
 */
export async function verifyWal({ disk, dataDir, walDir }: WalLocation): Promise<WalVerdict> {
  const places = memberPaths(disk, dataDir, walDir);
  const segments = segmentsIn(disk, places.wal);
  await refuseRunning(places, segments);
  const findings = new Findings();
  const survey = surveyWal(disk, places.wal, segments, findings);
  if (places.snap !== undefined) checkSnapFiles(disk, places.snap, survey, findings);
  return { findings, survey };
}
