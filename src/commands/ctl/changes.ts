// SPDX-License-Identifier: Apache-2.0

import { type Call, command } from "../../cli/command.ts";
import { forceFlag } from "../../cli/failures/command-reporter.ts";
import { boolFlag, listFlag, textFlag, uintFlag } from "../../cli/flags/flag.ts";
import { auditLogFlag, savedArchiveFlags } from "../../cli/flags/recovery-flags.ts";
import { viewFlags } from "../../cli/flags/view-flags.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";

export const changes = command({
  words: ["changes"],
  group: CtlGroup.keyValue,
  isOwn: true,
  isTopic: true,
  summary: "Lists what people have changed, so that undo can revert one change",
  description:
    "Lists recent changes, newest first. With an object such as deployment/web, or with a key, it lists only\n" +
    "its changes. With an ID, it shows the objects and differences of one change.\n\n" +
    "With an ID and --before, it prints those objects as they were before the change, for kubectl apply.\n" +
    "With --audit-log, it names the user of each change.\n\n" +
    "In Kubernetes, a change is one action of one author, such as a kubectl command or a Helm upgrade,\n" +
    "with what controllers have deleted as its consequence. Leases, events, status and frequent automated\n" +
    "writers are only counted. Other keys are grouped by transaction, and by bursts under one prefix.\n\n" +
    "It reads the cluster's history since the last compaction, and before that the archive of --from or of\n" +
    "the context. A time with ~ is taken from the objects. To revert a change: etcdx undo --change ID",
  examples: [
    "changes",
    "changes --namespace shop --since 6h --from /var/lib/etcdx-backup",
    "changes deployment/web --namespace shop --audit-log /var/log/kubernetes/audit.log",
    "changes 5120-5127",
    "changes 5120-5127 --before | kubectl diff -f -",
  ],
  synopsis: "changes [options] [change | kind/name | key]",
  args: {
    change: {
      name: "change",
      description: "ID of the change to show, or the object or key whose changes to list",
    },
  },
  flags: {
    since: textFlag(
      "only changes after this revision or time, such as 4711, 10m or 2027-01-31T23:59",
      { value: "1h" },
    ),
    until: textFlag("only changes up to this revision or time"),
    namespace: listFlag("only changes in these Kubernetes namespaces", []),
    kind: listFlag("only changes of objects of these kinds, such as deployments or cm", []),
    by: listFlag("only changes of users or programs whose names begin so, such as helm", []),
    prefix: textFlag("only changes of keys with this prefix"),
    all: boolFlag("also list routine writes and frequent automated writers"),
    limit: uintFlag(
      "maximum number of changes to list, 0 for all; on a terminal, by default those that fit",
      50n,
    ),
    before: boolFlag("with an ID, print the objects as they were before the change"),
    "audit-log": auditLogFlag,
    ...savedArchiveFlags,
    "archive-only": boolFlag("read only the archive, and need no cluster"),
    ...viewFlags,
    force: forceFlag,
  },
  run,
});

async function run(call: Call): Promise<number> {
  return (await import("./changes/show-changes.ts")).showChanges(call);
}
