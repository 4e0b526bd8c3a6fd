// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { mixedClusterLog } from "./base.ts";

test.each([
  ["3.6.0", "txn", "compacted", 1],
  ["3.5.0", "txn", "futureRevision", 1],
  ["3.7.0", "txn", "compacted", 0],
  ["3.6.0", "compaction", "compacted", 0],
  ["3.6.0", "txn", "permissionDenied", 0],
] as const)(
  "at %s, a %s that fails twice with %s gets %i warnings",
  (clusterVersion, kind, error, count) => {
    const levels: string[] = [];
    const applied = mixedClusterLog(
      { clusterVersion },
      { enabled: () => true, log: (level) => levels.push(level) },
    );
    applied({ kind }, { kind: "error", error });
    applied({ kind }, { kind: "error", error });
    expect(levels).toEqual(Array(count).fill("warn"));
  },
);
