// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery

import { readdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { expect, onTestFinished, test } from "vitest";
import { ClusterLoad } from "../../support/harness/cluster-load.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { CURRENT, hasPrevious, NO_PREVIOUS, PREVIOUS, RUNS } from "../both-releases.ts";
import { writeSome } from "../member-swap.ts";
import { ETCD } from "../observer/observed-cluster.ts";
import { RecordedCluster, stateOf } from "./recorded-cluster.ts";

const PUTS_BETWEEN = 100;
const LONG = { timeout: 600_000 };

async function underLoad() {
  const recorded = await RecordedCluster.create([ETCD]);
  const load = new ClusterLoad(recorded.cluster.endpoints, 3, { pauseMs: 20 });
  onTestFinished(async () => void (await load.stop()));
  const write = () => writeSome(recorded.cluster, load, PUTS_BETWEEN);
  const run = async (program: string, end: NodeJS.Signals | undefined, ...flags: string[]) => {
    recorded.program = program;
    await recorded.start(...flags);
    await write();
    if (end === undefined) await load.stop();
    await recorded.restorable();
    expect(await recorded.health()).toMatchObject({ status: 200, gaps: [] });
    await recorded.stop(end);
    if (end !== undefined) await write();
  };
  return { recorded, run };
}

test.runIf(orLeftOut(hasPrevious, NO_PREVIOUS))(
  "it is upgraded and rolled back under load, without a gap",
  LONG,
  async () => {
    const { recorded, run } = await underLoad();
    for (const [program, end] of RUNS) await run(program, end);
    // The only backup is the first, so a restore replays the segments of every run.
    expect(readdirSync(recorded.backups).filter((name) => name.endsWith(".db"))).toHaveLength(1);
    expect(await recorded.restoredState("latest")).toEqual(await stateOf(recorded.cluster));
  },
);

test.runIf(orLeftOut(hasPrevious, NO_PREVIOUS))(
  "with recipients, a rollback needs the WAL moved away",
  LONG,
  async () => {
    const { recorded, run } = await underLoad();
    const [identity, file] = [await generateX25519Identity(), join(tempDir(), "key.txt")];
    writeFileSync(file, identity);
    const recipients = `--backup-recipients=${await identityToRecipient(identity)}`;
    await run(PREVIOUS, "SIGKILL", recipients);
    const between = await recorded.put("between", "the releases");
    await run(CURRENT, "SIGTERM", recipients);
    const key = `--identity=${file}`;
    expect(await recorded.restoredState(between, key)).toEqual(
      await stateOf(recorded.cluster, between),
    );
    renameSync(join(recorded.dataDir, "recorder/wal"), join(recorded.dataDir, "wal.moved"));
    await run(PREVIOUS, undefined, recipients);
    const { stderr } = await recorded.restore("latest", key);
    const [, timeline] = /That is (\S+), which saved the newest file/.exec(stderr) ?? [];
    const restored = await recorded.restoredState("latest", key, `--timeline=${timeline}`);
    expect(restored).toEqual(await stateOf(recorded.cluster));
  },
);
