// SPDX-License-Identifier: Apache-2.0
// @module-tag operations

import { expect, onTestFinished, test, vi } from "vitest";
import { freePort } from "../../support/harness/free-port.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { ETCD, ObservedCluster, RELEASES } from "./observed-cluster.ts";

async function plan(observed: ObservedCluster, ...flags: string[]): Promise<string> {
  const { status, stdout, stderr } = await runEtcdx(observed.words("--dry-run", ...flags));
  expect(status, stderr).toBe(0);
  return stdout;
}

test.each(RELEASES)("the plan names the costs, and what the keys of $name show", async (etcd) => {
  const observed = await ObservedCluster.create([etcd]);
  await observed.put("/service/web/address", "not Patroni's");
  const plain = await plan(observed);
  expect(plain).toMatch(
    /Leave before a member is added.*hangs.*only one voter.*never been compacted/s,
  );
  expect(plain).not.toMatch(/suggests|not checked|does not show/);
  for (const key of ["/bootstrap/0123456789ab", "/openshift.io/routes/a", "/service/pg/leader"])
    await observed.put(key, "v");
  await observed.compact();
  const refused = await runEtcdx(observed.words());
  expect([refused.status, refused.stderr]).toEqual([1, expect.stringMatching(/k3s.*--force/s)]);
  const managed = await plan(observed, "--force");
  expect(managed.match(/(?<=suggests )\w+/g)).toEqual(["k3s", "OpenShift", "Patroni"]);
  expect(managed).not.toMatch(/never been compacted|not checked/);
});

test("a port without HTTP gives the quota and a warning", async () => {
  const http = `--listen-client-http-urls=http://127.0.0.1:${await freePort()}`;
  const args = [http, "--quota-backend-bytes=8000000000"];
  const text = await plan(await ObservedCluster.create([ETCD], { args }));
  expect(text).toContain("quota-backend-bytes=8000000000");
  expect(text).toContain("Warning: the endpoint does not show the voters' settings");
});

test("empty variables count as unset", async () => {
  const observed = await ObservedCluster.create([ETCD]);
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const name of ["ETCD_NAME", "ETCD_BACKUP_DIR", "ETCD_DATA_DIR"]) vi.stubEnv(name, "");
  await observed.start();
  expect(await observed.learners()).toMatchObject([{ name: "observer" }]);
});

test("errors name --peer-auto-tls, and a voter's loopback address", async () => {
  const observed = await ObservedCluster.create([ETCD]);
  const error = async (...words: string[]) => (await runEtcdx(observed.words(...words))).stderr;
  const secure = `--peer-url=${observed.peerUrl.replace("http", "https")}`;
  expect(await error(secure)).toContain("-- --peer-auto-tls");
  // From another container, nothing listens at the voter's URL either.
  const url = `--peer-urls=http://localhost:${await freePort()}`;
  await runEtcdx([
    "ctl",
    `--endpoints=${observed.cluster.endpoints}`,
    "member",
    "update",
    "n1",
    url,
  ]);
  expect(await error()).toContain("is a loopback address, so the observer must share its network");
});
