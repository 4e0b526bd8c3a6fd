// SPDX-License-Identifier: Apache-2.0

import { boolFlag, type Flags, int64Flag, textFlag } from "./flag.ts";

export const snapshotFlag = textFlag("read from this snapshot file instead of a cluster");
export const backupTimeFlag = textFlag(
  "with --from, the newest that was begun by this time, such as 2027-01-31T23:59",
);
export const decodeFlag = textFlag("decode values; k8s shows Kubernetes objects", {
  choices: ["k8s"],
});

/** The flags of every command that reads the keys of one revision. */
export const keyFlags: Flags = {
  rev: int64Flag("read at this revision, 0 for the latest"),
  snapshot: snapshotFlag,
};

/** The flags of every command that writes earlier values back. */
export const restoreFlags: Flags = {
  "dry-run": boolFlag("show what would change, without writing"),
  "drop-expired-leases": boolFlag("restore keys whose lease has expired, as permanent keys"),
  "include-locks": boolFlag("also restore the keys of locks and elections, named NAME/LEASE_ID"),
};
