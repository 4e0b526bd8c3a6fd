// SPDX-License-Identifier: Apache-2.0

import { readAuthFacts } from "../../cluster-facts/index.ts";
import { mixedClusterWarnings } from "../../core/diagnosis/index.ts";
import { configuredPeerClient } from "../../server/assembly/index.ts";
import type { ServerConfig } from "../../server/config/index.ts";
import { fetchVersions } from "../../server/peers/index.ts";
import type { Cluster } from "./cluster.ts";

/** Warns of requests that the voters and the observer would apply differently. */
export async function differenceWarnings({ members, call }: Cluster, config: ServerConfig) {
  const client = configuredPeerClient(config);
  const voters = members.filter(({ isLearner }) => !isLearner);
  const releases = voters.map(async ({ name, peerUrls }) => {
    return { name, version: (await fetchVersions(client, peerUrls))?.server };
  });
  return mixedClusterWarnings(await Promise.all(releases), await readAuthFacts(call));
}
