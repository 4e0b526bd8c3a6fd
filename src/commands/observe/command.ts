// SPDX-License-Identifier: Apache-2.0

import { command } from "../../cli/command.ts";
import { boolFlag, textFlag } from "../../cli/flags/flag.ts";
import { globalFlags } from "../../cli/flags/global-flags.ts";
import { ownProgram } from "../../cli/own-program.ts";
import { serverFlags } from "./server-flags.ts";

export const observe = command({
  words: ["observe"],
  summary: "Tries etcdx on a cluster's writes before a migration, as a member without a vote",
  description:
    "Checks an etcd or etcdx cluster, adds a learner to it, and runs that as an observer, which applies " +
    "every write and compares its data with the voters'. The same command resumes it later, and then " +
    "needs no password. Other flags of etcdx server can follow --. For backups alone, use etcdx backup.",
  examples: [
    "observe --endpoints 10.0.0.1:2379 --peer-url http://10.0.0.4:2380 --data-dir /var/lib/etcdx-observer",
    "observe --endpoints 10.0.0.1:2379 --data-dir /var/lib/etcdx-observer --leave",
  ],
  synopsis: "observe --peer-url <url> --data-dir <directory> [options] [-- server flags]",
  isBare: true,
  args: { flags: { name: "server flags", description: "flags of etcdx server, after --" } },
  flags: {
    "peer-url": textFlag("URL at which the voters reach this observer"),
    "data-dir": textFlag("directory for the observer's copy of the data"),
    "dry-run": boolFlag("check and show the plan, but change nothing"),
    force: boolFlag("join even if keys or member names suggest an unsuitable platform"),
    leave: boolFlag("remove this observer from the cluster, and keep its files"),
    ...serverFlags,
  },
  run: async (call) => (await import("./run.ts")).runObserve(call),
});

export const observeProgram = ownProgram(
  {
    name: "",
    summary: "",
    groups: [],
    commands: [observe],
    globalFlags,
    optionsProgram: "etcdx ctl",
  },
  "etcdx",
);
