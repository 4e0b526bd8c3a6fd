// SPDX-License-Identifier: Apache-2.0

import { command } from "../../cli/command.ts";
import { boolFlag, textFlag } from "../../cli/flags/flag.ts";
import { globalFlags } from "../../cli/flags/global-flags.ts";
import { ownProgram } from "../../cli/own-program.ts";

/** The flags that go to the server under the same names. */
export const serverFlags = {
  name: textFlag("name in the member list; observer by default"),
  "peer-cert-file": textFlag("certificate for the peer port, and for connections to the voters"),
  "peer-key-file": textFlag("key of that certificate"),
  "peer-trusted-ca-file": textFlag("CA bundle of the members' peer certificates"),
  "listen-client-urls": textFlag(
    "URLs for doctor and metrics; by default one port below --peer-url",
  ),
  "listen-metrics-urls": textFlag("further URLs for /metrics and /health"),
  "max-learners": textFlag("the voters' limit of learners, unless it is on their command line"),
  "backup-dir": textFlag("directory for backups and the archive; DATA_DIR/backups by default"),
  "backup-interval": textFlag("time between two backups"),
  "backup-keep": textFlag("number of backups to keep"),
  "backup-to": textFlag("URL of a bucket to upload all files to"),
  "backup-recipients": textFlag("public keys of age to encrypt all files to"),
  "archive-interval": textFlag("time between two segments of the archive"),
};

export const observe = command({
  words: ["observe"],
  summary: "Backs up a running cluster continuously, as a member without a vote",
  description:
    "Checks an etcd or etcdx cluster, adds a learner to it, and runs that as an observer, with backups " +
    "and point-in-time recovery. The same command resumes it later, and then needs no password. " +
    "Other flags of etcdx server can follow --.",
  examples: [
    "observe --endpoints 10.0.0.1:2379 --peer-url http://10.0.0.4:2380 --data-dir /var/lib/etcdx-observer",
    "observe --endpoints 10.0.0.1:2379 --data-dir /var/lib/etcdx-observer --leave",
  ],
  synopsis: "observe --peer-url <url> --data-dir <directory> [options] [-- server flags]",
  isBare: true,
  flags: {
    "peer-url": textFlag("URL at which the voters reach this observer"),
    "data-dir": textFlag("directory for the observer's copy of the data"),
    "dry-run": boolFlag("check and show the plan, but change nothing"),
    leave: boolFlag("remove this observer from the cluster, and keep its files"),
    ...serverFlags,
  },
  run: async (call) => (await import("./run.ts")).runObserve(call),
});

export const observeProgram = ownProgram(
  { name: "", summary: "", groups: [], commands: [observe], globalFlags },
  "etcdx",
);
