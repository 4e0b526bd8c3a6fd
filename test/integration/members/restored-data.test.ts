// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus

import { join } from "node:path";
import { expect, test } from "vitest";
import { mainOf } from "../../../src/base/revision-key.ts";
import { openLmdbBackend } from "../../../src/core/backend/index.ts";
import { lastValidSnapshot, readLog } from "../../../src/core/wal/index.ts";
import { dataPaths, decodeMetadata, writeFingerprintFile } from "../../../src/member/index.ts";
import { buildRestored } from "../../../src/offline/build/restore-build.ts";
import { checkDirectory } from "../../../src/offline/check/check-directory.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { unstartedMember, writeHistory } from "../../../src/server/bootstrap/restored-data.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

/** At revision 35. */
const snapshot = join(import.meta.dirname, "../../support/fixtures/etcd-3.7.1/snapshot.db");
const disk = new NodeDisk();

async function restored(keepsHistory = true) {
  const paths = dataPaths(tempDir(), undefined);
  const members = ["a", "b", "c"].map((name) => ({ name, peerUrls: [`http://${name}:1`] }));
  const job = {
    snapshot,
    isStore: false,
    storageVersion: "3.7",
    paths,
    format: "etcdx",
    ...{ members, name: "a", token: "t", skipsHashCheck: true, bumpRevision: 1000, keepsHistory },
    history: { kind: "new", seenRevision: 0 },
  } as const;
  await buildRestored(disk, job, { progress: () => {}, note: () => {} });
  return paths;
}

/** A disk on which the process ends at a change of a name. */
function endingAt(step: number): NodeDisk {
  let count = 0;
  const changes = ["rename", "removeTree", "makeDirectory", "syncDirectory"];
  return new Proxy(disk, {
    get(target, name) {
      if (changes.includes(String(name)) && count++ >= step) throw new Error("the process ends");
      return Reflect.get(target, name).bind(target);
    },
  });
}

test.each([true, false])(
  "a first start that ends at any step can write another history; history kept: %s",
  async (keepsHistory) => {
    for (let [step, isDone] = [0, false]; !isDone; step++) {
      const paths = await restored(keepsHistory);
      const before = readLog(disk, paths.wal);
      const member = () => unstartedMember(disk, paths) ?? expect.unreachable();
      const first = { clusterId: 1n, revision: 9000, tickets: [] };
      isDone = await writeHistory(endingAt(step), paths, member(), first).then(
        () => true,
        () => false,
      );
      await writeHistory(disk, paths, member(), { clusterId: 2n, revision: 500, tickets: [] });
      const { metadata = new Uint8Array(), entries, hardState } = readLog(disk, paths.wal);
      expect(decodeMetadata(metadata)).toEqual({ clusterId: 2n, memberId: member().id });
      expect([entries, hardState]).toEqual([before.entries, before.hardState]);
      expect(lastValidSnapshot(disk, paths.wal)).toMatchObject({ index: 3, term: 1 });
      expect(disk.list(paths.wal)).toHaveLength(1);
      const { findings } = await checkDirectory({ disk, dataDir: paths.data, walDir: "" });
      expect(findings.list).toEqual([]);
      const backend = await openLmdbBackend(paths.store);
      const revisions: number[] = [];
      backend.forEach("key", (key) => revisions.push(mainOf(key, 0)));
      const compacted = backend.getCopy("meta", Buffer.from("scheduledCompactRev"));
      expect([backend.indexRevision, ...revisions.slice(-2)]).toEqual([500, 35, 500]);
      expect(compacted !== undefined && mainOf(compacted, 0) === 500).toBe(!keepsHistory);
      await backend.close();
      expect(step).toBeLessThan(50);
    }
  },
  120_000,
);

test("a directory that an earlier release has started keeps its history", async () => {
  const paths = await restored();
  const identity = { clusterId: 1n, memberId: 2n };
  writeFingerprintFile(disk, paths, { identity, initialFingerprint: "1035.1.1" });
  expect(unstartedMember(disk, paths)).toBeUndefined();
});
