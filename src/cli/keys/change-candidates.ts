// SPDX-License-Identifier: Apache-2.0

import { printable } from "../../base/terminal-text.ts";
import { latestChanges } from "../../recovery/changes/list-changes.ts";
import { whatOf } from "../../recovery/changes/summary.ts";
import type { Call } from "../command.ts";
import type { Candidate } from "../completion/complete.ts";
import { openSession } from "../connect.ts";
import { withWrites } from "./open-writes.ts";

/** For a shell's completion. An archive would take too long. */
export async function changeCandidates(call: Call): Promise<Candidate[]> {
  const changes = await withWrites(call, await openSession(call), latestChanges, "unused");
  return changes.map((change) => ({ text: change.id, description: printable(whatOf(change)) }));
}
