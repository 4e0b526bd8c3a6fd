// SPDX-License-Identifier: Apache-2.0

import { mixedClusterWarnings, unpatchedPeerProblem } from "../../doctor/diagnosis/index.ts";
import { readAuthFacts, readIsAuthEnabled } from "../../doctor/facts/index.ts";
import { configuredPeerClient } from "../../server/assembly/index.ts";
import type { ServerConfig } from "../../server/config/index.ts";
import { fetchVersions } from "../../server/peers/index.ts";
import type { Cluster } from "./cluster.ts";

/** The problem and the warnings about requests that the voters and the observer would apply differently. */
export async function differences({ members, call }: Cluster, config: ServerConfig) {
  const client = configuredPeerClient(config);
  const voters = members.filter(({ isLearner }) => !isLearner);
  const releases = voters.map(async ({ name, peerUrls }) => {
    return { name, version: (await fetchVersions(client, peerUrls))?.server };
  });
  const [known, auth] = await Promise.all([Promise.all(releases), readAuthFacts(call)]);
  const problem = config.allowsUnpatchedPeers ? undefined : unpatchedPeerProblem(known);

  const isRefused = problem !== undefined && auth.hasRoot && (await readIsAuthEnabled(call));
  return {
    problem: isRefused && `${problem}, a flag of the server, after --`,
    warnings: mixedClusterWarnings(known, auth),
  };
}
