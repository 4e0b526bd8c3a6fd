// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery

import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { expect, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { NOTED_EVENTS_MAX } from "../../../src/recovery/record/limits.ts";
import { churn } from "../../support/harness/churn.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { ETCD, POLL } from "../observer/observed-cluster.ts";
import { RecordedCluster } from "./recorded-cluster.ts";

test("changes needs no backup where segments have digests", { timeout: 300_000 }, async () => {
  const recorded = await RecordedCluster.create([ETCD]);
  const [identity, file] = [await generateX25519Identity(), join(tempDir(), "key.txt")];
  writeFileSync(file, identity);
  const recipients = `--backup-recipients=${await identityToRecipient(identity)}`;
  const backups = () => readdirSync(recorded.backups).filter((name) => name.endsWith(".db.age"));
  const spoil = (name = "") => writeFileSync(join(recorded.backups, name), "damaged");
  const changes = (...more: string[]) =>
    recorded.ctl("changes", `--from=${recorded.backups}`, `--identity=${file}`, ...more);
  const listed = async (since: number, ...more: string[]) =>
    (await changes(`--since=${since}`, "-w", "json", ...more))
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line));

  const bulk = { prefix: "/bulk/", puts: NOTED_EVENTS_MAX + 1, valueBytes: 1 };
  await churn(recorded.cluster.endpoints[0] ?? "", { ...bulk, keys: bulk.puts });
  const first = await recorded.put("/app/a", "old");
  await recorded.start(recipients);
  const edit = await recorded.put("/app/a", "new");
  await recorded.restorable();
  // This revision is too large for a digest.
  await recorded.ctl("del", "--prefix", bulk.prefix);
  await recorded.put("/other/b", "v");
  await recorded.restorable();
  await recorded.stop();
  await recorded.start(recipients, "--backup-interval=1s", "--backup-keep=0");
  await expect.poll(() => backups().length, POLL).toBeGreaterThan(1);
  await recorded.stop();
  await recorded.start(recipients);
  await recorded.cluster.ask(0, (client) =>
    client.unary(KVService.deleteRange, { key: Buffer.from("/app/a") }),
  );
  await recorded.restorable();
  await recorded.stop();
  await recorded.put("/late/c", "only the cluster has this");

  const replayed = await listed(first, "--all");
  expect(replayed.map(({ what }) => what)).toHaveLength(5);
  // Only the first backup is needed, for the segment without a digest and up to the second backup.
  for (const name of backups().sort().slice(2)) spoil(name);
  expect(await listed(first)).toEqual(replayed);
  expect(await changes(String(edit))).toMatch(/- old\n.*\+ new\n/s);
  expect(await listed(first, "--archive-only")).toEqual(replayed.slice(1));

  // The margin of a reading then begins after that segment.
  await recorded.start(recipients);
  const later = await churn(recorded.cluster.endpoints[0] ?? "", {
    ...bulk,
    prefix: "/registry/events/n/",
    puts: 2100,
    keys: 1,
  });
  await recorded.put("/app/d", "v");
  await recorded.restorable();
  await recorded.stop();
  for (const name of backups()) spoil(name);
  expect(await listed(later)).toMatchObject([{ what: expect.stringContaining("/app/d") }]);
  const from = [`--from=${recorded.backups}`, `--identity=${file}`];
  const all = await runEtcdx([
    "changes",
    ...recorded.connection,
    ...from,
    "--all",
    `--since=${later}`,
  ]);
  expect(all.status).toBe(1);
});
