// SPDX-License-Identifier: Apache-2.0
// @module-tag operations

import { execFileSync } from "node:child_process";
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { JOINING } from "../../support/harness/cluster.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { findRclone, S3Server } from "../../support/harness/s3-server.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { ETCD, ObservedCluster, POLL } from "./observed-cluster.ts";

const ctl = (endpoint: string | undefined, line: string) =>
  runEtcdx([
    "ctl",
    `--endpoints=${endpoint}`,
    "--dial-timeout=30s",
    "--command-timeout=30s",
    ...line.split(" "),
  ]);

async function expectRejected(observed: ObservedCluster, words: string[], text: string) {
  const { status, stderr } = await runEtcdx(observed.words(...words));
  expect(stderr).toContain(text);
  expect(status).not.toBe(0);
}

test("bad input and a dry run leave the members and the directory as they were", async () => {
  const observed = await ObservedCluster.create([ETCD, ETCD, ETCD]);
  const { cluster } = observed;
  const voter = cluster.member(0);
  const cases: [words: string[], error: string][] = [
    [["--peer-url=10.0.0.4"], "must be one URL"],
    [["--peer-url=http://0.0.0.0:2380"], "must be one URL"],
    [[`--peer-url=${voter.peerUrl}`], "has this peer URL"],
    [[`--listen-client-urls=http://${cluster.endpoints[0]}`], "in use"],
    [["--peer-url=http://user:secret@127.0.0.1:2380"], "without a user"],
    [["--name=a,b"], "--name is empty, or has"],
    [[`--listen-client-urls=unix://${voter.dataDir}/missing/s`], "does not exist"],
    [["--", `--wal-dir=${voter.dataDir}`], "is not empty"],
    [["--name=n2"], "already named n2"],
    [[`--data-dir=${voter.dataDir}`], "belongs to another member"],
    [[`--backup-dir=${voter.dataDir}/member/snap/db`], "--backup-dir needs: not a directory"],
    [["--backup-recipients=secret"], "not a public key"],
    [["--", "--observer=false"], "observe decides --observer"],
    [["--", "--force-new-cluster"], "excludes --force-new-cluster"],
    [["--", "--config-file=x"], "does not take the server's --config-file"],
    [["--leave", `--peer-url=${voter.peerUrl}`], "is a voter, not an observer"],
    [["--leave", `--data-dir=${voter.dataDir}`], "is a voter, not an observer"],
  ];
  for (const [words, error] of cases) await expectRejected(observed, words, error);
  const plan = await runEtcdx(observed.words("--dry-run"));
  expect(plan).toMatchObject({ status: 0, stdout: expect.stringContaining("add the learner") });
  expect(await cluster.memberNames(0)).toHaveLength(3);

  await cluster.whenHealthy(() => cluster.announce(ETCD, { isLearner: true }));
  await expectRejected(observed, [], "the limit of learners is 1");
  await cluster.kill(2, "SIGTERM");
  await expectRejected(observed, [], "voter n3 at");
  expect(await cluster.memberNames(0)).toHaveLength(4);
  expect(existsSync(observed.dataDir)).toBe(false);
});

test("it resumes after each step without a password, and serves the cluster's users", async () => {
  const observed = await ObservedCluster.create([ETCD], { args: ["--bcrypt-cost=4"] });
  const [voter] = observed.cluster.endpoints;
  for (const line of ["user add root:secret", "user add app:p", "auth enable"])
    await ctl(voter, line);
  await expectRejected(observed, ["--user=root:wrong"], "no voter responds");
  await expectRejected(observed, ["--user=app:p"], "failed to add the learner");
  // With this file, the server stops after the addition, and before it creates its WAL.
  const obstacle = join(observed.dataDir, "member/snap");
  execFileSync("touch", [obstacle]);
  await expectRejected(observed, ["--user=root:secret"], "is not a directory");
  rmSync(obstacle);
  await observed.start();
  await observed.stop("SIGKILL");
  await observed.start("--user=root:secret");
  const variables = await (await fetch(`http://${observed.endpoint}/debug/vars`)).text();
  expect(variables + observed.log).not.toContain("secret");

  // A login must need no entry.
  await observed.cluster.kill(0);
  const get = (user: string) => ctl(observed.endpoint, `get marked --consistency=s${user}`);
  expect((await get(" --user=root:secret")).stdout).toContain("altered");
  expect((await get(" --user=app:p")).stderr).toContain("permission denied");
  expect((await get(" --user=root:p")).stderr).toContain("authentication failed");
  expect((await get("")).stderr).toContain("user name is empty");
  const saved = await ctl(
    observed.endpoint,
    `snapshot save ${tempDir()}/s.db --user=root:secret --allow-stale`,
  );
  expect(saved.status, saved.stderr).toBe(0);
});

test("an observer that the voters cannot reach says so, and stays away after it has left", async () => {
  const observed = await ObservedCluster.create([ETCD]);
  observed.begin("--", `--listen-peer-urls=http://127.0.0.1:${await freePort()}`);
  await observed.logged("cannot be reached by the voters");
  await observed.logged("to undo its addition, run etcdx observe --leave");
  await runEtcdx(observed.words("--leave"));
  expect(await observed.exitCode()).toBe(0);
  await runEtcdx(observed.words());
  expect(await observed.learners()).toEqual([]);
});

test.runIf(orLeftOut(findRclone() !== undefined, "rclone is missing"))(
  "a delete is undone from encrypted files in a bucket",
  async () => {
    await using s3 = await S3Server.start(tempDir());
    for (const [name, value] of Object.entries(s3.environment)) vi.stubEnv(name, value);
    onTestFinished(() => void vi.unstubAllEnvs());
    const key = join(tempDir(), "key");
    execFileSync("age-keygen", ["-o", key], { stdio: "ignore" });
    const recipient = execFileSync("age-keygen", ["-y", key], { encoding: "utf8" }).trim();
    const observed = await ObservedCluster.create([ETCD]);
    await observed.start("--backup-to=s3://bucket/etcd", `--backup-recipients=${recipient}`);
    await observed.restorable();
    const [voter] = observed.cluster.endpoints;
    const revision = await observed.put("/app/a", "kept");
    await ctl(voter, "del --prefix /app/");
    await observed.compact();
    const undo = `undo --prefix /app/ --to ${revision} --from s3://bucket/etcd --yes`;
    await expect
      .poll(() => ctl(voter, `${undo} --identity ${key}`), POLL)
      .toMatchObject({ status: 0 });
    expect((await ctl(voter, "get /app/a")).stdout).toContain("kept");
    expect((await ctl(voter, undo)).stderr).toContain("--identity");
  },
);

test("--observer bootstraps no cluster, exposes no data, and does not start empty under its ID", async () => {
  const options = { dataDir: tempDir(), args: ["--observer"] };
  expect((await ServerProcess.runToEnd(etcdxCommand(), options)).log).toContain("cannot bootstrap");
  const ca = await TestAuthority.create("ca", tempDir());
  const security = { ...(await ca.issue("member")), caFile: ca.caFile };
  const args = ["--advertise-client-urls=https://127.0.0.1:1"];
  const observed = await ObservedCluster.create([ETCD], { security, args });
  const { cluster } = observed;
  await expectRejected(observed, [], "give --peer-url the scheme https");
  const at = await cluster.announce(etcdxCommand(), { isLearner: true });
  const member = cluster.member(at);
  const run = async (...more: string[]) => {
    await cluster.begin(at, [...JOINING, "--observer", ...more]);
    expect((await member.process?.exited())?.code).toBe(1);
    return member.process?.log;
  };
  // This is loopback too, in a form that the check does not accept.
  const open = `--listen-client-urls=http://[::ffff:127.0.0.1]:${member.ports.client}`;
  expect(await run(open, "--client-cert-auth=false")).toContain(
    "would serve their data without a client certificate",
  );
  const before = await observed.learners();
  rmSync(member.dataDir, { recursive: true });
  expect(await run("--rejoin")).toContain("has run before, but its data is missing");
  expect(await observed.learners()).toEqual(before);
});
