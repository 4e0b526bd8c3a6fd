// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import type { Member } from "../../core/membership/index.ts";
import { parseInitialCluster, type ServerConfig } from "../config/index.ts";

const CALLER = "peers/unnamed-voters-log.ts";
const WARNING =
  "--initial-cluster does not name all voters, so after a loss of its data this member could " +
  "bootstrap a second cluster: name them all, or set --initial-cluster-state existing";

/**
 * An empty member with `--rejoin` asks only the peers that its flags name. Returns a function that warns
 * when the voters that it would not ask have changed.
 */
export function unnamedVotersLog(
  config: Pick<ServerConfig, "rejoin" | "initialCluster" | "initialClusterState" | "discovery">,
  logger: Logger,
): (members: readonly Pick<Member, "name" | "isLearner">[]) => void {
  const { rejoin, initialCluster, initialClusterState, discovery } = config;
  const named = parseInitialCluster(initialCluster);
  if (!rejoin || initialClusterState !== "new" || discovery !== undefined || !named.ok) {
    return () => {};
  }
  let logged = "";
  return (members) => {
    const unnamed = members
      .filter(({ name, isLearner }) => name !== "" && !isLearner && !named.members.has(name))
      .map(({ name }) => name);
    if (unnamed.length > 0 && unnamed.join() !== logged) {
      logger.log("warn", CALLER, WARNING, { "unnamed-voters": unnamed });
    }
    logged = unnamed.join();
  };
}
