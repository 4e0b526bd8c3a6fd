// SPDX-License-Identifier: Apache-2.0

import type { Reporter } from "../../base/contracts/reporter.ts";
import type { KeyRange } from "../../base/key-range.ts";
import type { CallOptions, Client } from "../../client/index.ts";
import type { WithArchive } from "../history/archive.ts";
import type { ArchiveLocation } from "../history/archive-choice.ts";
import type { ClusterHistory } from "../history/cluster-history.ts";
import type { RevisionTimes } from "../history/revision-times.ts";
import type { Target } from "../read/target.ts";
import type { Selection } from "./selection.ts";

/** What an undo is to revert. */
export interface UndoRequest {
  readonly range: KeyRange;
  readonly target: Exclude<Target, { kind: "latest" }>;
  /** Undefined for the first change after the target. */
  readonly until: Target | undefined;
  /** Whether only keys that do not exist now are written. */
  readonly isDeletedOnly: boolean;
  readonly selection: Selection;
  /** Whether a key whose lease has expired comes back as a permanent key. */
  readonly dropsExpiredLeases: boolean;
  readonly includesLocks: boolean;
}

export interface Cluster {
  readonly client: Client;
  /** Time limit for each response. */
  readonly patienceMs: number;
}

/** Where an undo reads. */
export interface UndoSources extends Cluster {
  readonly history: ClusterHistory;
  readonly revisionsAt: RevisionTimes["revisionsAt"];
  /** Undefined to use only the cluster's history. */
  readonly archive: ArchiveLocation | undefined;
  readonly withArchive: WithArchive;
  readonly reporter: Pick<Reporter, "note">;
  /** Commands for the same keys and the same cluster, which a message can suggest. */
  readonly commands: {
    undoDeleted(revision: number): string;
    diffFrom(revision: number): string;
  };
}

/** The options of a call that starts now. */
export function callOptions({ patienceMs }: Cluster): CallOptions {
  return { deadlineMs: Date.now() + patienceMs };
}
