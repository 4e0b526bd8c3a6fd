// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { join } from "node:path";
import { expect, test } from "vitest";
import { silentLogger } from "../../../src/base/contracts/logger.ts";
import { bootstrapCluster, dataPaths } from "../../../src/member/index.ts";
import { checkDirectory } from "../../../src/offline/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { prepareDataDir } from "../../../src/server/bootstrap/data-dir.ts";
import { type BootstrapMode, openMember } from "../../../src/server/bootstrap/open-member.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const disk = new NodeDisk();
const FOUNDING = {
  members: ["a", "b", "c"].map((name) => ({ name, peerUrls: [`http://${name}:2380`] })),
  name: "b",
  token: "t",
};
const { identity } = bootstrapCluster(FOUNDING.members, "b", "t");

test.each<[string, BootstrapMode]>([
  ["founds its cluster", { kind: "found", founding: async () => FOUNDING }],
  ["joins one", { kind: "join", joining: async () => ({ identity, members: [] }) }],
])(
  "nothing is wrong with a member that %s and has applied nothing yet",
  async (_, bootstrapMode) => {
    const dataDir = join(tempDir(), "d");
    const paths = dataPaths(dataDir, undefined);
    prepareDataDir(disk, paths, silentLogger);
    const parts = { bootstrapMode, logger: silentLogger, wal: { segmentBytes: 4096 } };
    const { backend, state } = await openMember(disk, paths, parts);
    state.wal.close();
    await backend.close();
    const { findings } = await checkDirectory({ disk, dataDir, walDir: "" });
    expect(findings.list).toEqual([]);
  },
);
