// SPDX-License-Identifier: Apache-2.0

import type { KeyRange } from "../../base/key-range.ts";
import type { CallOptions, Client } from "../../client/index.ts";
import type { Target } from "../read/target.ts";
import type { Selection } from "./selection.ts";

export interface LeaseRules {
  /** Whether a key whose lease has expired comes back as a permanent key. */
  readonly dropsExpiredLeases: boolean;
  readonly includesLocks: boolean;
}

/** The period under a prefix that an undo is to revert. */
export interface PeriodUndo extends LeaseRules {
  readonly range: KeyRange;
  readonly target: Exclude<Target, { kind: "latest" }>;
  /** Undefined for the first change after the target. */
  readonly until: Target | undefined;
  /** Whether only keys that do not exist now are written. */
  readonly isDeletedOnly: boolean;
  readonly selection: Selection;
  /** Commands for the same keys and the same cluster, which a message can suggest. */
  readonly commands: {
    undoDeleted(revision: number): string;
    diffFrom(revision: number): string;
    historySince(revision: number): string;
    /** The key is a binary string. */
    revertKey(name: string, after: number, until: number | "latest"): string;
  };
}

export interface Cluster {
  readonly client: Client;
  /** Time limit for each response. */
  readonly patienceMs: number;
}

/** The options of a call that starts now. */
export function callOptions({ patienceMs }: Cluster): CallOptions {
  return { deadlineMs: Date.now() + patienceMs };
}
