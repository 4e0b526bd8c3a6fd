// SPDX-License-Identifier: Apache-2.0

import { type CommandHelp, manifestFlag } from "../../cli/help/manifest.ts";

const PORT = "clients use the ports 1PORT, 2PORT and 3PORT, and each peer port is one higher";

export const devHelp: CommandHelp = {
  id: "dev",
  summary: "Starts a local three-member cluster for development",
  description:
    "On a terminal it opens top, where x kills or restarts the selected member. Otherwise it " +
    "prints the endpoints and runs until it receives a signal.\n\n" +
    'Run ". DIRECTORY/env" to point other commands at the cluster, or pass them --client-config=DIRECTORY/client.json, which "etcdx ctl context add" can save. Files of another origin in DIRECTORY are ' +
    "never overwritten, and ETCD_* environment variables are ignored.",
  usage: ["dev [DIRECTORY] [flags]"],
  examples: ["etcdx dev --sample", "etcdx dev ./cluster --port=4000"],
  args: {
    directory: {
      name: "directory",
      description: "for data, logs and certificates; by default a temporary one, removed on exit",
    },
  },
  flags: {
    port: manifestFlag("port", "int", PORT, "2379"),
    sample: manifestFlag(
      "sample",
      "",
      "keep writing sample keys under /sample/, as L does in top",
      undefined,
    ),
  },
};
