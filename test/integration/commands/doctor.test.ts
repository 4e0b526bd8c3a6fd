// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { AuthService } from "../../../src/api/gen/etcdserverpb.ts";
import { ETCDX_VERSION } from "../../../src/api/versions.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { healthyFacts } from "../../../src/doctor/diagnosis/testing/sample-facts.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { startMember } from "../flags/started-member.ts";
import { ownServer, put } from "../members/members.ts";
import { runOwn } from "./run-ctl.ts";

const doctor = (...words: string[]) => runOwn(ctlProgram, ["doctor", ...words]);

test("a report has no secret, writes nothing, and is the same from its bundle", async () => {
  const [bundle, page] = ["facts.json", "report.html"].map((name) => join(tempDir(), name)) as [
    string,
    string,
  ];
  const { client, clientUrl } = await startMember(
    "--bcrypt-cost=4",
    "--initial-cluster-token=SECRET",
  );
  await put(client, "/<b>/k", "SECRET");
  await client.unary(AuthService.userAdd, { name: "root", password: "SECRET" });
  await client.unary(AuthService.userGrantRole, { user: "root", role: "root" });
  await client.unary(AuthService.authEnable, {});
  const login = [`--endpoints=${clientUrl}`, "--user=root:SECRET"];
  const live = await doctor(...login, "--scan", `--bundle=${bundle}`, `--html=${page}`);
  expect(live.stdout).toContain("INFO: the largest prefix is /<b>/");
  expect(await doctor(`--from=${bundle}`)).toEqual(live);
  const [facts = "", html = ""] = [bundle, page].map((path) => readFileSync(path, "utf8"));
  expect(JSON.parse(facts)).toMatchObject({
    revision: 2,
    members: [{ metrics: { release: ETCDX_VERSION } }],
  });
  expect(facts + html + live.stdout).not.toMatch(/SECRET|U0VDUkVU/);
  expect(html).toContain("/&#60;b&#62;/");
  expect(await doctor(`--endpoints=${clientUrl}`, "--user=root:wrong")).toMatchObject({ code: 3 });
});

test("two servers with the same IDs are a split brain, and two names of one server are not", async () => {
  const peer = "http://127.0.0.1:1";
  const flags = [`--initial-advertise-peer-urls=${peer}`, `--initial-cluster=default=${peer}`];
  const twin = () => startMember(...flags, "--rejoin=false");
  const [one, other] = [await twin(), await twin()];
  await put(one.client, "k", "v");
  const twins = await doctor(`--endpoints=${one.clientUrl},${other.clientUrl}`);
  expect([twins.code, twins.stdout]).toEqual([2, expect.stringContaining("have the same IDs")]);
  const alias = one.clientUrl.replace("127.0.0.1", "localhost");
  expect((await doctor(`--endpoints=${one.clientUrl},${alias}`)).stdout).not.toContain("same IDs");
});

test("it names a hung member, and the way out without a quorum", async () => {
  const cluster = await TestCluster.start([ownServer(), ownServer(), ownServer()], tempDir(), {
    hasDefaultTimeouts: true,
  });
  onTestFinished(() => cluster.dispose());
  await cluster.lead(0);
  await cluster.member(1).process?.pause();
  await cluster.kill(2);
  const outcome = async () => {
    const { code, stdout } = await doctor(`--endpoints=${cluster.endpoints}`, "-w", "json");
    return { code, ...JSON.parse(stdout) };
  };
  // A member notices a hung peer only after five seconds.
  await expect.poll(outcome).toMatchObject({
    code: 2,
    findings: expect.arrayContaining([
      expect.objectContaining({
        check: "quorum",
        remedy: expect.objectContaining({ command: expect.stringContaining("util recover") }),
      }),
      expect.objectContaining({ member: "n2", summary: "n2 is down" }),
    ]),
  });
  const { stderr } = await runOwn(ctlProgram, [
    "top",
    "--once",
    `--endpoints=${cluster.endpoints[0]}`,
  ]);
  expect(stderr).toContain("util recover");
  expect(stderr).not.toContain("member replace");
});

test("a bundle is read as editors save it, and its texts stay text", async () => {
  const facts = healthyFacts();
  const name = "\u001b[2J<script>\n";
  const members = facts.members.map((member, at) =>
    at === 2 ? { ...member, name, state: "down" } : member,
  );
  const text = JSON.stringify({ ...facts, members }, undefined, 1).replaceAll("\n", "\r\n");
  const [path, page] = ["facts.json", "report.html"].map((file) => join(tempDir(), file)) as [
    string,
    string,
  ];
  for (const encoding of ["utf8", "utf16le"] as const) {
    writeFileSync(path, `\ufeff${text}`, encoding);
    const { code, stdout } = await doctor(`--from=${path}`, `--html=${page}`);
    expect([code, stdout.includes("\u001b")]).toEqual([2, false]);
    expect(readFileSync(page, "utf8")).not.toContain("<script");
  }
  expect((await doctor(`--from=${path}`, "-w", "yaml")).stdout).toMatch(/^status: critical\n/);
  // Exit code 1 would mean a warning about the cluster.
  expect(await doctor("--no-such-flag")).toMatchObject({ code: 3 });
  writeFileSync(path, JSON.stringify({ ...facts, members: [{}] }));
  expect(await doctor(`--from=${path}`)).toMatchObject({
    code: 3,
    stderr: expect.stringContaining("bundle.members[0].id is not a string"),
  });
});
