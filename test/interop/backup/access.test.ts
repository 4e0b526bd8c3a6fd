// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery
//
// Credentials, flags and directories of `etcdx backup`.

import { existsSync, globSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ContextStore } from "../../../src/cli/contexts/context-store.ts";
import { RenewableFiles, TestAuthority } from "../../support/harness/certificates.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { metricIn, metricsText } from "../../support/harness/metrics.ts";
import { etcdxCommand, oldestCommands } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { ETCD, POLL, RELEASES } from "../observer/observed-cluster.ts";
import { RecordedCluster } from "./recorded-cluster.ts";

const LONG = { timeout: 300_000 };

async function failure(recorded: RecordedCluster, ...flags: string[]): Promise<string> {
  const { status, stderr } = await runEtcdx(recorded.words(...flags));
  expect(status, stderr).toBeGreaterThan(0);
  return stderr;
}

test("a dry run writes nothing, and wrong flags and directories are rejected", LONG, async () => {
  const recorded = await RecordedCluster.create([ETCD]);
  const other = await RecordedCluster.create([oldestCommands()[0] ?? ETCD]);
  const plan = await runEtcdx(recorded.words("--dry-run", "--backup-interval=6h"));
  expect(plan).toMatchObject({
    status: 0,
    stderr: "",
    stdout: expect.stringMatching(/every 6h.* keep the last 48/),
  });
  expect(existsSync(recorded.dataDir)).toBe(false);
  expect((await runEtcdx(other.words("--dry-run"))).stdout).toMatch(/Warning: .* 3\.5\.18/);
  expect(await runEtcdx(recorded.words("--dry-run", "--backup-keep=999999999"))).toMatchObject({
    status: 1,
    stderr: expect.stringMatching(/has space for \d+ backups.*add --backup-keep \d+/),
  });
  for (const [flag, message] of [
    [`--endpoints=${other.cluster.endpoints}`, "several clusters"],
    [`--data-dir=${recorded.cluster.member(0).dataDir}`, "belongs to a member"],
    ["--backup-interval=1ms", "must be 1s or more"],
    ["--backup-recipients=", "is not a public key"],
    ["--listen-metrics-urls=https://127.0.0.1:1", "use http://"],
  ] as const)
    expect(await failure(recorded, flag)).toContain(message);
  await recorded.start();
  expect(await failure(recorded)).toContain("is in use by");
  other.dataDir = recorded.dataDir;
  expect(await other.findings()).toEqual(["critical: the backups do not protect this cluster"]);
  other.dataDir = tempDir();
  other.connection = [`--endpoints=127.0.0.1:${await freePort()}`];
  expect(await failure(other)).toContain("nothing is listening");
});

test.each([...RELEASES, etcdxCommand()])(
  "$name: enabling authentication ends it, root resumes it, and a restore says so",
  LONG,
  async (command) => {
    // Unlike a simple token, a JWT also expires while it is in use.
    const key = join(tempDir(), "key");
    writeFileSync(key, "the secret of this test");
    const args = [`--auth-token=jwt,priv-key=${key},sign-method=HS256,ttl=5s`, "--bcrypt-cost=4"];
    const recorded = await RecordedCluster.create([command], { args });
    for (const line of [
      "user add root:secret",
      "user grant-role root root",
      "user add reader:secret",
      "role add reader",
      "role grant-permission reader read  --from-key",
      "user grant-role reader reader",
    ])
      await recorded.ctl(...line.split(" "));
    await recorded.start();
    const before = await recorded.put("a", "1");
    await recorded.restorable();
    const quiet = (await recorded.restore(before)).stderr;
    expect(quiet).toMatch(/Users and roles are those of 20.*, with authentication disabled/);
    expect(quiet).not.toContain("Warning");

    await recorded.ctl("auth", "enable");
    expect(await recorded.exitCode()).toBe(1);
    expect(recorded.log).toMatch(/authentication is enabled.*role root/);
    expect((await recorded.restore("latest")).stderr).toContain(
      "authentication may have been enabled",
    );
    expect(await failure(recorded, "--user=reader:secret")).toMatch(/denies access.*role root/);
    expect(await failure(recorded, "--user=root:wrong")).toContain("wrong user name or password");

    recorded.connection = [...recorded.connection, "--user=root:secret"];
    await recorded.start();
    await recorded.logged("made a backup");
    // The watch is renewed after 10 s, when its token has expired.
    const page = () => metricsText(recorded.cluster.endpoints[0]);
    const labels = { grpc_method: "Watch" };
    const watches = async () => metricIn(await page(), "grpc_server_started_total", labels);
    await expect.poll(watches, POLL).toBeGreaterThan(await watches());
    await recorded.ctl("put", "a", "2");
    await recorded.restorable();
    const enabled = (await recorded.restore("latest")).stderr;
    expect(enabled).toMatch(/to revision 3.*with authentication enabled/s);
    expect(`${enabled}${recorded.log}`).not.toMatch(/Warning|"warn"/);

    await recorded.ctl("user", "add", "later:secret");
    await expect.poll(() => globSync(join(recorded.backups, "*.db")).length, POLL).toBe(2);
    const changed = async () => (await recorded.restore("latest")).stderr;
    await expect.poll(changed, POLL).toContain("users, roles or authentication may have changed");
  },
);

test("it names a wrong certificate, and uses a renewed one", LONG, async () => {
  const directory = tempDir();
  const [ca, otherCa] = [
    await TestAuthority.create("ca", directory),
    await TestAuthority.create("other", directory),
  ];
  const security = { ...(await ca.issue("member")), caFile: ca.caFile };
  const recorded = await RecordedCluster.create([ETCD], { security, hasDefaultTimeouts: true });
  const files = new RenewableFiles(tempDir());
  const [wrong, right] = [await otherCa.issue("wrong"), await ca.issue("right")];
  recorded.connection = [
    `--endpoints=https://${recorded.cluster.endpoints[0]}`,
    ...[`--cacert=${files.caFile}`, `--cert=${files.certFile}`, `--key=${files.keyFile}`],
  ];
  files.trust(otherCa);
  files.show(right);
  expect(await failure(recorded)).toContain("signed by an unknown CA: set --cacert");
  files.trust(ca);
  await recorded.start();

  files.show(wrong);
  await recorded.cluster.kill(0, "SIGTERM");
  await recorded.cluster.run(0);
  const revision = await recorded.put("a", "1");
  const unhealthy = { status: 503, reason: expect.stringContaining("client certificate") };
  await expect.poll(() => recorded.health(), POLL).toMatchObject(unhealthy);
  expect(await recorded.metric("etcdx_backup_lag_seconds")).toBeGreaterThan(10);
  files.show(await ca.issue("renewed"));
  await recorded.restorable();
  expect(await recorded.health()).toMatchObject({ status: 200, gaps: [] });
  expect((await recorded.restore(revision)).status).toBe(0);
});

test("snapshots use a renewed CA while the watch keeps its connection", LONG, async () => {
  const directory = tempDir();
  const ca = await TestAuthority.create("ca", directory);
  const nextCa = await TestAuthority.create("next", directory);
  const [member, client] = [new RenewableFiles(tempDir()), new RenewableFiles(tempDir())];
  member.show(await ca.issue("member"));
  client.show(await ca.issue("client"));
  client.trust(ca);
  const security = { certFile: member.certFile, keyFile: member.keyFile, caFile: ca.caFile };
  const recorded = await RecordedCluster.create([ETCD], { security, hasDefaultTimeouts: true });
  recorded.connection = [
    `--endpoints=https://${recorded.cluster.endpoints[0]}`,
    ...[`--cacert=${client.caFile}`, `--cert=${client.certFile}`, `--key=${client.keyFile}`],
  ];
  await recorded.start("--backup-interval=2s");
  client.trust(ca, nextCa);
  member.show(await nextCa.issue("member"));
  const backups = (): number => recorded.log.split("made a backup").length;
  // The next backup may have connected already.
  await expect.poll(backups, POLL).toBeGreaterThan(backups() + 1);
  expect(recorded.log).not.toContain("not recording");
});

test("the command does not follow the current context to another cluster", async () => {
  const [one, two] = [await RecordedCluster.create([ETCD]), await RecordedCluster.create([ETCD])];
  const environment = { ETCDX_CONFIG_DIR: tempDir() };
  const store = new ContextStore(environment);
  for (const [name, { cluster }] of Object.entries({ one, two }))
    store.save(name, new Map([["endpoints", `${cluster.endpoints}`]]));
  Object.assign(one, { connection: [], environment });
  store.use("one");
  await one.start();
  expect(one.log).toContain("to keep this cluster, add --context one");
  await one.stop();
  store.use("two");
  one.begin();
  expect(await one.exitCode()).toBe(1);
  expect(one.log).toContain("the current context two is another cluster");
  await one.start("--context=one");
  expect(one.log).not.toMatch(/Warning|new timeline/);
});

test("one endpoint of another cluster does not take over while the recorded one is down", async () => {
  const [own, other] = [await RecordedCluster.create([ETCD]), await RecordedCluster.create([ETCD])];
  await own.start();
  await own.stop();
  await own.cluster.kill(0, "SIGTERM");
  own.connection = [`--endpoints=${own.cluster.endpoints},${other.cluster.endpoints}`];
  own.begin();
  await own.logged("which is another cluster");
  expect((await own.health()).status).toBe(503);
  await own.cluster.run(0);
  await own.logged("recording the cluster's writes");
  expect(own.log).not.toContain("new timeline");
});

test("without metrics, a backup notices that authentication has been disabled", LONG, async () => {
  const args = [
    `--listen-client-http-urls=http://127.0.0.1:${await freePort()}`,
    "--bcrypt-cost=4",
  ];
  const recorded = await RecordedCluster.create([ETCD], { args });
  for (const line of ["user add root:secret", "user grant-role root root", "auth enable"])
    await recorded.ctl(...line.split(" "));
  recorded.connection = [...recorded.connection, "--user=root:secret"];
  await recorded.start("--backup-interval=2s");
  await recorded.ctl("auth", "disable");
  const restored = async () => (await recorded.restore("latest")).stderr;
  await expect.poll(restored, POLL).toContain("with authentication disabled");
});

test.each(
  oldestCommands().flatMap((command) => [false, true].map((hasTls) => ({ command, hasTls }))),
)(
  "$command.name is backed up without and with authentication; client certificate: $hasTls",
  LONG,
  async ({ command, hasTls }) => {
    const ca = await TestAuthority.create("ca", tempDir());
    const security = { ...(await ca.issue("root")), caFile: ca.caFile };
    const options = { args: ["--bcrypt-cost=4"], ...(hasTls && { security }) };
    const recorded = await RecordedCluster.create([command], options);
    const { certFile, keyFile, caFile } = security;
    const tls = [`--cacert=${caFile}`, `--cert=${certFile}`, `--key=${keyFile}`];
    recorded.connection = [...recorded.connection, ...(hasTls ? tls : [])];
    const restored = async () => (await recorded.restore("latest")).stderr;
    await recorded.start();
    expect(await restored()).toContain("with authentication disabled");
    await recorded.stop();
    for (const line of ["user add root:secret", "user grant-role root root", "auth enable"])
      await recorded.ctl(...line.split(" "));
    await recorded.start(...(hasTls ? [] : ["--user=root:secret"]));
    await recorded.logged("made a backup");
    expect(await restored()).toContain("with authentication enabled");
  },
);
