// SPDX-License-Identifier: Apache-2.0

import { rmSync } from "node:fs";
import { type Incident, SHOWS } from "./incidents.ts";

export const rejoinIncident: Incident = {
  name: "a member that starts without its volume",
  members: 3,
  alerts: ["EtcdMemberRejoined"],
  sideEffects: ["EtcdMemberDown"],
  finding: "has lost its data",
  shows: SHOWS.disks,
  setUp: () => ({
    async cause({ cluster }) {
      await cluster.kill(2);
      rmSync(cluster.member(2).dataDir, { recursive: true });
      await cluster.run(2);
    },
  }),
};
