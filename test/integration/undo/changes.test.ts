// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// `changes` and its undo, without an API server.

import { expect, test } from "vitest";
import { ownProgram } from "../../../src/cli/own-program.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import {
  deployment,
  message,
  protobufObject,
} from "../../../src/kubernetes/testing/sample-objects.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { archivedMember, connected, PATIENCE } from "../backups/archived-member.ts";
import { runOwn } from "../commands/run-ctl.ts";

/** The words of a command, with a context that has these settings. */
async function contextOf(...flags: readonly string[]) {
  const environment = { ETCDX_CONFIG_DIR: tempDir() };
  const ctl = (line: string) =>
    runOwn(ownProgram(ctlProgram, "etcdx ctl"), line.split(" "), { environment });
  await ctl(["context add prod", ...flags].join(" "));
  await ctl("context use prod");
  return ctl;
}

async function addUser(ctl: Awaited<ReturnType<typeof contextOf>>, ...prefixes: string[]) {
  for (const line of [
    ...["user add root:pw", "user grant-role root root", "user add ann:pw", "role add some"],
    ...prefixes.map((prefix) => `role grant-permission some --prefix readwrite ${prefix}`),
    ...["user grant-role ann some", "auth enable"],
  ])
    expect((await ctl(line)).code).toBe(0);
}

test("a change is listed, reverted and taken back, and a later write stays", async () => {
  const { clientUrl, etcd, values } = await connected();
  const ctl = await contextOf(`--endpoints=${clientUrl}`);
  for (const key of ["a", "b", "c"]) await etcd.put(`/app/${key}`, "old");
  await ctl("del --prefix /app/");
  await etcd.put("/app/c", "new");
  expect((await ctl("changes")).stdout).toMatch(/^5 .* \/app\/ +deleted 3 keys$/m);
  expect((await ctl("changes 5")).stdout).toContain("deleted  /app/b\n    - old\n");
  expect((await ctl("undo --change 5-6 --yes")).code).toBe(1);
  // One script may have made the delete and the put.
  expect((await ctl("undo --change 5 --yes")).stderr).toMatch(/all of them: .*--revisions 5-6 /);
  expect((await ctl("undo --revisions 5")).stderr).toContain("confirm with --yes");

  const undone = await ctl("undo --revisions 5 --yes");
  expect([undone.code, undone.stderr]).toEqual([
    7,
    expect.stringContaining("/app/c is left as it is"),
  ]);
  expect(await values("/")).toBe("/app/a=old /app/b=old /app/c=new");
  const [, back] = /To take this back: etcdx (.*)/.exec(undone.stdout) ?? [];
  expect((await ctl(`${back} --yes`)).code).toBe(0);
  expect(await values("/")).toBe("/app/c=new");
});

test("the undo of deletes that only their time has joined names a command for each", async () => {
  const { clientUrl, etcd, values } = await connected();
  const ctl = await contextOf(`--endpoints=${clientUrl}`);
  for (const key of ["a", "b", "c"]) await etcd.put(`/app/${key}`, "v");
  await Promise.all([etcd.delete("/app/a"), etcd.delete("/app/b")]);
  const { code, stderr } = await ctl("undo --change 5-6 --yes");
  expect([code, await values("/")]).toEqual([1, "/app/c=v"]);
  const [, command] = /deleted \/app\/b: etcdx (.*)/.exec(stderr) ?? [];
  expect((await ctl(`${command} --yes`)).code).toBe(0);
  expect(await values("/")).toBe("/app/b=v /app/c=v");
});

test("the undo of a Helm run names the encrypted writes beside it, and can exclude them", async () => {
  const { clientUrl, etcd, values } = await connected();
  const ctl = await contextOf(`--endpoints=${clientUrl}`);
  const [record, other] = ["/registry/secrets/a/sh.helm.release.v1.r.v1", "/registry/secrets/b/s"];
  await Promise.all(
    [record, other, record].map((key, at) => etcd.put(key, `k8s:enc:a:v1:k:${at}`)),
  );
  const { code, stderr } = await ctl("undo --change 2-4 --yes");
  expect([code, stderr]).toEqual([1, expect.stringMatching(/all of them: .*--revisions 2-4 /)]);
  expect((await ctl(`undo --change 2-4 --exclude ${other} --yes`)).code).toBe(0);
  expect(await values("/")).toBe(`${other}=k8s:enc:a:v1:k:1`);
});

test("of many edits without an author, the newest is listed", async () => {
  const { clientUrl, etcd } = await connected();
  const ctl = await contextOf(`--endpoints=${clientUrl}`);
  for (let image = 0; image < 20; image++)
    await etcd.put(
      "/registry/deployments/a/web",
      deployment({ uid: "u", generation: 0, fields: { image } }),
    );
  expect((await ctl("changes")).stdout).toMatch(
    /WHAT\n21 .*\nNot shown: 19 changes by \(unknown\)/,
  );
});

test("the node port and the addresses of a restored Service are allocated again", async () => {
  const { clientUrl, etcd } = await connected();
  const ctl = await contextOf(`--endpoints=${clientUrl}`);
  const ranges = {
    servicenodeports: "30000-32767",
    serviceips: "10.96.0.0/12",
    secondaryserviceips: "fd00::/108",
  };
  for (const [name, range] of Object.entries(ranges))
    await etcd.put(
      `/registry/ranges/${name}`,
      protobufObject("v1", "RangeAllocation", [2, range], [3, Uint8Array.of(1)]),
    );
  const spec = message([1, message([5, 30008])], [18, "10.96.0.10"], [18, "fd00::b"]);
  const key = "/registry/services/specs/a/web";
  await etcd.put(key, protobufObject("v1", "Service", [1, message([5, "u"])], [2, spec]));
  await etcd.delete(key);
  expect((await ctl("undo --change 6 --yes")).code).toBe(0);
  const { stdout } = await ctl("get --prefix /registry/ranges/ --decode k8s");
  const bitmaps = stdout.match(/(?<="data": ")[^"]*/g) ?? [];
  expect(bitmaps.map((text) => Buffer.from(text, "base64").toString("hex"))).toEqual([
    "0401",
    "0201",
    "0101",
  ]);
});

/** A Service on the node port 30001, with the bitmap before and after its creation. */
async function createdService() {
  const { clientUrl, etcd } = await connected();
  const ctl = await contextOf(`--endpoints=${clientUrl}`);
  const [bitmap, key] = ["/registry/ranges/servicenodeports", "/registry/services/specs/a/web"];
  const ports = (bits: number) =>
    protobufObject("v1", "RangeAllocation", [2, "30000-32767"], [3, Uint8Array.of(bits)]);
  const good = await etcd.put(bitmap, ports(1));
  await etcd.put(bitmap, ports(3));
  const spec = message([1, message([5, 30001])]);
  await etcd.put(key, protobufObject("v1", "Service", [1, message([5, "u"])], [2, spec]));
  return { ctl, clientUrl, etcd, good, bitmap, key };
}

test("an earlier bitmap does not free the node port of a Service that stays", async () => {
  const { ctl, good, bitmap } = await createdService();
  const { code } = await ctl(`undo --prefix /registry/ --to ${good} --until ${good + 1} --yes`);
  expect(code).toBe(0);
  expect((await ctl(`get ${bitmap} --decode k8s`)).stdout).toContain(`"data": "${btoa("\x03")}"`);
});

test("a user who may not read the other objects is told what could not be checked", async () => {
  const { ctl, clientUrl, good, key } = await createdService();
  await addUser(ctl, "/registry/ranges/", key);
  const login = `--endpoints=${clientUrl} --user=ann:pw`;
  const undo = `undo --to ${good} --yes ${login} --until`;
  const bitmap = await ctl(`${undo} ${good + 1} --prefix /registry/ranges/`);
  expect([bitmap.code, bitmap.stderr]).toEqual([7, expect.stringContaining("not be reserved")]);
  const service = await ctl(`${undo} ${good + 2} --prefix ${key}`);
  expect(service.stderr).toContain("cannot check which other objects Kubernetes would delete");
  expect(service.code).toBe(1);
  expect((await ctl(`get ${key} ${login}`)).stdout).toContain(key);
});

test("a user who may not read the other Services or the definition restores nothing unchecked", async () => {
  const { ctl, clientUrl, etcd, key } = await createdService();
  const resource = "/registry/a.io/foos/a/f";
  const foo = { apiVersion: "a.io/v1", kind: "Foo", metadata: { uid: "f" } };
  const good = await etcd.put(resource, JSON.stringify(foo));
  for (const name of [key, resource]) await etcd.delete(name);
  await addUser(ctl, "/registry/ranges/", key, resource);
  const undo = `undo --to ${good} --yes --endpoints=${clientUrl} --user=ann:pw --prefix`;
  for (const [name, unread] of [
    [key, "/registry/services/specs/"],
    [resource, "/registry/apiextensions.k8s.io/customresourcedefinitions/foos.a.io"],
  ]) {
    const { code, stderr } = await ctl(`${undo} ${name}`);
    expect([code, stderr]).toEqual([1, expect.stringContaining(`against ${unread}: permission`)]);
    expect(stderr).not.toContain('"level":"warn"');
  }
});

test.each([
  { rule: "self >= oldSelf", code: 1, left: "2" },
  { rule: "self == oldSelf", code: 0, left: "1" },
])("the undo of an encrypted resource with $rule exits with $code", async ({ rule, ...wanted }) => {
  const { ctl, etcd } = await createdService();
  const size = { "x-kubernetes-validations": [{ rule }] };
  const spec = { versions: [{ schema: { openAPIV3Schema: { properties: { size } } } }] };
  await etcd.put(
    "/registry/apiextensions.k8s.io/customresourcedefinitions/foos.a.io",
    JSON.stringify({ apiVersion: "v1", kind: "Definition", metadata: { uid: "d" }, spec }),
  );
  const key = "/registry/a.io/foos/a/f";
  await etcd.put(key, "k8s:enc:aescbc:v1:k:1");
  const mistake = await etcd.put(key, "k8s:enc:aescbc:v1:k:2");
  const { code } = await ctl(`undo --revisions ${mistake} --yes`);
  expect({ code, left: (await ctl(`get ${key}`)).stdout.trim().at(-1) }).toEqual(wanted);
});

test("an encrypted object does not come back without its namespace", async () => {
  const { ctl, etcd } = await createdService();
  await etcd.put("/registry/namespaces/default", "any");
  const key = "/registry/secrets/gone/s";
  const last = await etcd.put(key, "k8s:enc:aescbc:v1:k:1");
  await etcd.delete(key);
  const { code, stderr } = await ctl(`undo --revisions ${last + 1} --yes`);
  expect([code, stderr]).toEqual([7, expect.stringContaining("its namespace does not exist")]);
});

test("the undo says that it cannot reserve the ports of an encrypted Service", async () => {
  const { ctl, etcd, key } = await createdService();
  const last = await etcd.put(key, "k8s:enc:aescbc:v1:k:1");
  await etcd.delete(key);
  const { code, stderr } = await ctl(`undo --revisions ${last + 1} --yes`);
  expect(stderr).toContain("could not be reserved");
  expect(code).toBe(7);
});

test("a routine write of Kubernetes is not taken for the mistake", async () => {
  const { ctl, etcd, good, key } = await createdService();
  const { code, stderr } = await ctl(`undo --prefix /registry/ --to ${good} --yes`);
  expect(code).toBe(1);
  const [, to] = /use --to (\d+)/.exec(stderr) ?? [];
  expect((await ctl(`undo --prefix /registry/ --to ${to} --yes`)).code).toBe(0);
  expect(await etcd.get(key)).toBeUndefined();
});

test("no undo deletes a created object that has adopted an older one", async () => {
  const { clientUrl, etcd } = await connected();
  const ctl = await contextOf(`--endpoints=${clientUrl}`);
  const put = (uid: string, owner?: string) =>
    etcd.put(
      `/registry/deployments/a/${uid}`,
      deployment({ uid, generation: 1, fields: {}, ...(owner && { owner }) }),
    );
  const good = await put("old");
  const created = await put("new");
  await put("old", "new");
  for (const words of [
    `--prefix /registry/deployments/a/new --to ${good}`,
    `--revisions ${created}`,
  ]) {
    const { code, stderr } = await ctl(`undo ${words} --yes`);
    expect(stderr).toContain("kubectl delete deployment.apps new -n a --cascade=orphan");
    expect(code).toBe(7);
  }
});

test("a key that a transaction creates and deletes is not taken for a compaction", async () => {
  const { clientUrl, directory, etcd, archived } = await archivedMember();
  const ctl = await contextOf(`--endpoints=${clientUrl}`, `--backups=${directory}`);
  await etcd.put("/app/a", "old");
  // Only a delete without an end may overlap a put.
  const [key, rangeEnd] = [btoa("/app/b"), btoa("\0")];
  const success = [{ requestPut: { key } }, { requestDeleteRange: { key, rangeEnd } }];
  const body = JSON.stringify({ success });
  expect((await fetch(`${clientUrl}/v3/kv/txn`, { method: "POST", body })).status).toBe(200);
  await archived(await etcd.put("/app/a", "new"));
  for (const line of ["changes", "changes --no-backups"]) {
    const { code, stdout } = await ctl(line);
    expect([code, stdout]).toEqual([0, expect.stringMatching(/^4 .* changed \/app\/a$/m)]);
  }
});

test("a context's backups reach beyond a compaction", async () => {
  const { clientUrl, directory, etcd, values, archived } = await archivedMember();
  const ctl = await contextOf(`--endpoints=${clientUrl}`, `--backups=${directory}`);
  await etcd.put("/app/a", "old");
  await ctl("del /app/a");
  await etcd.put("/cfg/k", "good");
  await etcd.put("/cfg/k", "bad");
  await archived(await etcd.put("/other/k", "v"));
  for (const _ of ["first", "repeated"])
    expect(await ctl("compaction latest")).toMatchObject({ code: 0, stderr: "" });
  const undo = "undo --change 3 --prefix /app/ --yes";
  expect((await ctl(`${undo} --no-backups`)).code).toBe(1);
  expect(await ctl(undo)).toMatchObject({ code: 0 });
  expect(await ctl("undo /cfg/k")).toMatchObject({ code: 0 });
  expect(await values("/")).toBe("/app/a=old /cfg/k=good /other/k=v");
});

test("the undo of a put is complete, although later revisions have deleted other keys", async () => {
  const { clientUrl, etcd, values } = await connected();
  const ctl = await contextOf(`--endpoints=${clientUrl}`);
  await etcd.put("/v/cfg", "good");
  const good = await etcd.put("/v/job", "1");
  await etcd.put("/v/cfg", "bad");
  await ctl("del /v/job");
  expect(await ctl(`undo --prefix /v/ --to ${good} --yes`)).toMatchObject({ code: 0 });
  expect(await values("/")).toBe("/v/cfg=good");
});

test.each([
  ["the cluster's history", " --no-backups"],
  ["an archive", ""],
])(
  "with %s, undo --prefix takes a mistake out of an object that was written again",
  async (_, flag) => {
    const { clientUrl, directory, etcd, archived } = await archivedMember();
    const ctl = await contextOf(`--endpoints=${clientUrl}`, `--backups=${directory}`);
    const key = "/registry/deployments/a/web";
    const version = (image: number, replicas: number) =>
      deployment({ uid: "u", generation: 0, fields: { image, replicas } });
    const good = await etcd.put(key, version(1, 1));
    await etcd.put(key, version(2, 1));
    await etcd.put(key, version(2, 4));
    await archived(await etcd.put(key, version(2, 5)));
    const undone = await ctl(`undo --prefix /registry/ --to ${good} --yes${flag}`);
    expect([undone.code, undone.stderr]).toEqual([0, ""]);
    expect((await ctl(`get ${key} --decode k8s`)).stdout).toMatch(/"replicas": 5.*"web:1"/s);
  },
);

test("changes waits for the segment that a compaction has overtaken", async () => {
  const { clientUrl, directory, etcd, archived } = await archivedMember();
  const ctl = await contextOf(`--endpoints=${clientUrl}`, `--backups=${directory}`);
  await archived(await etcd.put("/app/a", "old"));
  await etcd.delete("/app/a");
  await ctl(`compaction ${await etcd.put("/other/k", "v")}`);
  const { code, stdout } = await ctl("changes");
  expect([code, stdout]).toEqual([0, expect.stringMatching(/^3 .* deleted \/app\/a$/m)]);
});

test("the IDs of recent changes are completed", async () => {
  const { clientUrl, etcd } = await connected();
  const ctl = await contextOf(`--endpoints=${clientUrl}`);
  await etcd.put("/app/a", "old");
  await etcd.delete("/app/a");
  expect((await ctl("__complete undo --change ")).stdout).toBe(
    "3\tdeleted /app/a\n2\tcreated /app/a\n:4\n",
  );
  expect((await ctl("__completeNoDesc changes 2")).stdout).toBe("2\n:4\n");
});

test("completion does not download a history of large values", async () => {
  const { clientUrl, etcd } = await connected();
  const ctl = await contextOf(`--endpoints=${clientUrl}`);
  for (let count = 0; count < 64; count++) await etcd.put(`/app/${count}`, Buffer.alloc(1 << 20));
  await expect.poll(async () => (await ctl("__complete changes ")).stdout, PATIENCE).toBe(":4\n");
});

test("a period that begins after the cluster's revision is an error", async () => {
  const { clientUrl } = await connected();
  const ctl = await contextOf(`--endpoints=${clientUrl}`);
  for (const line of ["changes", "history --prefix /"])
    expect(await ctl(`${line} --since 99`)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("the cluster is at revision 1"),
    });
});

test("an archive does not hide that a period begins after the last revision", async () => {
  const { clientUrl, directory, etcd, archived } = await archivedMember();
  const ctl = await contextOf(`--endpoints=${clientUrl}`, `--backups=${directory}`);
  await archived(await etcd.put("/app/a", "old"));
  const errors = { "": "the cluster is at revision 2", " --archive-only": "last revision, 2" };
  for (const [flag, error] of Object.entries(errors)) {
    expect((await ctl(`changes --since 2${flag}`)).code).toBe(0);
    expect(await ctl(`changes --since 99${flag}`)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(error),
    });
  }
});

test("a period that begins at a future time is a usage error", async () => {
  const { clientUrl } = await connected();
  const ctl = await contextOf(`--endpoints=${clientUrl}`);
  for (const line of ["changes", "history --prefix /"])
    expect(await ctl(`${line} --since 2999-01-01`)).toMatchObject({
      code: 128,
      stderr: expect.stringContaining("is in the future"),
    });
});

test("grep searches one namespace, and rejects one that has no keys", async () => {
  const { clientUrl, etcd } = await connected();
  const ctl = await contextOf(`--endpoints=${clientUrl}`);
  for (const namespace of ["a", "b"]) await etcd.put(`/registry/things/${namespace}/x`, "text");
  expect((await ctl("grep text --namespace b")).stdout).toBe("/registry/things/b/x:text\n");
  expect((await ctl("grep other --namespace b")).code).toBe(1);
  expect((await ctl("grep text --namespace c")).code).toBe(2);
});
