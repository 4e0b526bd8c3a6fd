// SPDX-License-Identifier: Apache-2.0

import { boolFlag, type Flags, int64Flag, listFlag, repeatedFlag, textFlag } from "./flag.ts";
import { identityFlag, timelineFlag } from "./recovery-flags.ts";

export const snapshotFlag = textFlag("read from this snapshot file instead of a cluster");
export const backupTimeFlag = textFlag(
  "with --from, restore the newest state that was saved by this time, such as 2027-01-31T23:59",
);
export const decodeFlag = textFlag("decode values; k8s shows Kubernetes objects", {
  choices: ["k8s"],
});

/** The flags of every command that can read an archive instead of a cluster. */
export const archiveFlags: Flags = {
  from: textFlag(
    "read from the archive in this backup directory or s3:// URL instead of a cluster",
  ),
  timeline: timelineFlag,
  identity: identityFlag,
};

/** The flags that read the keys of one revision from files. */
export const storedKeyFlags: Flags = {
  snapshot: snapshotFlag,
  ...archiveFlags,
  at: textFlag("with --from, read at this time, such as 10m or 2027-01-31T23:59"),
};

/** The flags that select among the keys of a prefix. */
export const selectionFlags: Flags = {
  match: repeatedFlag("only keys that match this pattern, in which * is any text; can be repeated"),
  exclude: repeatedFlag("no keys that match this pattern; can be repeated"),
  namespace: listFlag("only these Kubernetes namespaces and their objects", []),
};

/** The flags of every command that reads the keys of one revision. */
export const keyFlags: Flags = {
  rev: int64Flag("read at this revision, 0 for the latest"),
  ...storedKeyFlags,
};

/** The flags of every command that writes earlier values back. */
export const restoreFlags: Flags = {
  "dry-run": boolFlag("show what would change, without writing"),
  "drop-expired-leases": boolFlag("restore keys whose lease has expired, as permanent keys"),
  "include-locks": boolFlag("also restore the keys of locks and elections, named NAME/LEASE_ID"),
};
