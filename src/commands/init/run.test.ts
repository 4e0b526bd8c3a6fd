// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { execFileSync } from "node:child_process";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { withMembers } from "./member-files.ts";
import { parseMember } from "./members.ts";
import { environmentText } from "./protection.ts";
import { runInit } from "./run.ts";
import { SYSTEMD_UNIT } from "./systemd-unit.ts";

const DAY_MS = 86_400_000;
const NOW_MS = Date.UTC(2030, 0, 1);

function workspace() {
  const dir = tempDir();
  const read = (path: string): string => readFileSync(join(dir, path), "utf8");
  const init = async (line: string, days = 0): Promise<string> => {
    let text = "";
    const write = (part: string | Uint8Array): void => {
      text += part;
    };
    const words = [...line.split(" "), `--dir=${dir}`];
    const code = await runInit(words, { out: write, error: write }, NOW_MS + days * DAY_MS);
    expect(code).toBe(text.startsWith("Error: ") ? 1 : 0);
    return text;
  };
  const files = (ending = ""): Record<string, string> =>
    Object.fromEntries(
      readdirSync(dir, { recursive: true, encoding: "utf8" })
        .filter((path) => path.endsWith(ending) && statSync(join(dir, path)).isFile())
        .map((path) => [path, read(path)]),
    );
  const certificate = (path: string) => new X509Certificate(read(`${path}.pem`));
  return { dir, read, init, files, certificate };
}

test("peers and clients have separate CAs, whose keys stay off the members", async () => {
  const { dir, init, files, certificate } = workspace();
  await init("n1=10.0.0.1,lb.example n2=B.example:4000 n3=[fd00::1]:2379");
  const signers = (path: string): string[] =>
    ["peer-ca", "client-ca"].filter((ca) =>
      certificate(path).verify(certificate(`ca/${ca}`).publicKey),
    );
  expect(["n1/peer", "n1/server", "admin/client"].map(signers)).toEqual([
    ["peer-ca"],
    ["client-ca"],
    ["client-ca"],
  ]);
  expect(certificate("n1/server").keyUsage).toEqual(["1.3.6.1.5.5.7.3.1"]);
  expect(certificate("n1/server").checkHost("lb.example")).toBeDefined();
  expect(certificate("n3/peer").checkIP("fd00::1")).toBeDefined();
  expect(certificate("admin/client").subject).toBe("CN=root");
  expect(new Set(Object.values(files(".key"))).size).toBe(9);
  expect(Object.keys(files("-ca.key")).sort()).toEqual(["ca/client-ca.key", "ca/peer-ca.key"]);
  for (const path of Object.keys(files())) expect(statSync(join(dir, path)).mode & 0o77).toBe(0);
  expect(parse(files()["n2/etcdx.yml"] ?? "")).toMatchObject({
    "listen-peer-urls": "https://0.0.0.0:4001",
    "initial-cluster":
      "n1=https://10.0.0.1:2380,n2=https://b.example:4001,n3=https://[fd00::1]:2380",
  });
});

test.each([
  ["n1", "write NAME=HOST"],
  ["n1=https://a:2379", "write NAME=HOST"],
  ["../n1=a", "invalid name"],
  ["Admin=a", "is reserved"],
  ["n1=$(reboot)", "invalid host"],
  ["n1=10.0.0.256", "invalid host"],
  ["n1=a,", "invalid host"],
  ["n1=0.0.0.0", "the address at which the others reach"],
  ["n1=a:65535", "invalid port"],
  ["n1=a N1=b", "the same name"],
  ["n1=a n2=A:3000", "the same host"],
  ["n1=localhost n2=127.0.0.1:2381", "would share a port"],
  ["n1=localhost n2=10.0.0.2", "cannot reach each other"],
  ["n1=a --days=0", "--days must be"],
  ["n1=a --backup-to=s3://id:secret@bucket", "is not the URL of a bucket"],
  ["n1=a --backup-to=", "is not the URL of a bucket"],
  ["n1=a --backup-recipients=", "needs public keys of age"],
  ["n1=a --environment-file=/nonexistent", "/nonexistent"],
  [`n1=a --environment-file=${import.meta.filename}`, "line 1 of --environment-file is not NAME="],
  ["n1=a --dri x", "unknown flag: --dri\nDid you mean --dir?"],
  ["n1=a --audit-log-read-prefixes --days=3", "flag needs an argument: --audit-log-read-prefixes"],
  ["n1=a --new-keys", "has no flag --new-keys"],
  ["add-membr n1=a", "did you mean add-member?"],
  ["renew", "cluster.json does not exist"],
])("init %s is rejected, and writes nothing", async (line, message) => {
  const { init, files } = workspace();
  expect(await init(line)).toContain(message);
  expect(files()).toEqual({});
});

test("a rejected command changes no file, and only --new-keys replaces a key", async () => {
  const { dir, init, files, read, certificate } = workspace();
  await init("n1=a n2=b");
  await init("add-client app");
  await init("remove-member n2");
  const [before, keys] = [files(), files(".key")];
  const rejected = ["n1=a", "add-client app", "add-client root", "add-member n1=c"];
  for (const line of [...rejected, "add-member n2=b", "renew n1 app", "remove-member n1"]) {
    expect(await init(line)).toMatch(/^Error: /);
  }
  renameSync(join(dir, "ca"), join(dir, "away"));
  expect(await init("add-member n3=c")).toContain("peer-ca.pem: no such file");
  renameSync(join(dir, "away"), join(dir, "ca"));
  expect(files()).toEqual(before);

  expect(await init("renew --days=30", 360)).toContain("2031-01-26: n1, admin, clients/app");
  expect(files(".key")).toEqual(keys);
  expect(Date.parse(certificate("n1/peer").validTo)).toBe(NOW_MS + 390 * DAY_MS);
  await init("renew clients/app --new-keys");
  const changed = Object.keys(keys).filter((path) => read(path) !== keys[path]);
  expect(changed).toEqual(["clients/app/client.key"]);
  const key = createPrivateKey(read("clients/app/client.key"));
  expect(certificate("clients/app/client").checkPrivateKey(key)).toBe(true);
});

test("a CA that would expire first is extended, and old and new certificates stay valid", async () => {
  const { init, certificate } = workspace();
  await init("n1=a");
  const [oldCa, oldPeer] = [certificate("n1/peer-ca"), certificate("n1/peer")];
  await init("renew n1", 3500);
  const [ca, peer] = [certificate("n1/peer-ca"), certificate("n1/peer")];
  expect(Date.parse(ca.validTo)).toBeGreaterThan(Date.parse(peer.validTo));
  expect(peer.checkIssued(oldCa) && peer.verify(oldCa.publicKey)).toBe(true);
  expect(oldPeer.checkIssued(ca) && oldPeer.verify(ca.publicKey)).toBe(true);
});

test("add-member updates the others before the membership, and can be repeated", async () => {
  const { dir, init, read } = workspace();
  await init("n1=a");
  writeFileSync(join(dir, "n1/etcdx.yml"), `${read("n1/etcdx.yml")}max-txn-ops: 7\n`);
  const printed = await init("add-member n2=b");
  expect(printed).toMatch(/sh n1\/install\.sh.*member add n2.*sh n2\/install\.sh/s);
  rmSync(join(dir, "n2"), { recursive: true });
  expect(await init("add-member n2=b")).toBe(printed);
  for (const name of ["n1", "n2"]) {
    expect(parse(read(`${name}/etcdx.yml`))).toMatchObject({
      "initial-cluster": "n1=https://a:2380,n2=https://b:2380",
      "initial-cluster-state": "existing",
    });
  }
  expect(read("n1/etcdx.yml")).toContain("max-txn-ops: 7");
  expect(JSON.parse(read("admin/client.json")).endpoints).toHaveLength(2);
});

test.each([
  "name: n1",
  "initial-cluster-state: new\r\nname: n1\r\ninitial-cluster: x=y\r\n",
  "initial-cluster: >-\n  x=y\nname: n1\n",
])("the members replace those in the edited file %j", (config) => {
  expect(parse(withMembers(config, [parseMember("n1=a")]))).toEqual({
    name: "n1",
    "initial-cluster": "n1=https://a:2380",
    "initial-cluster-state": "existing",
  });
});

test("later members get the protection of the first ones, and none in a directory of 0.2.0", async () => {
  const { dir, init, read } = workspace();
  const recipient = await identityToRecipient(await generateX25519Identity());
  const variables = join(tempDir(), "aws.env");
  writeFileSync(variables, "export AWS_REGION=test\r\n");
  await init(
    `n1=a n2=b --backup-to=s3://my-backups/a --backup-recipients=${recipient} --environment-file=${variables}`,
  );
  await init("finish");
  expect(parse(read("n2/etcdx.yml"))["initial-cluster-state"]).toBe("existing");
  await init("add-member n3=c");
  for (const name of ["n1", "n3"]) {
    expect(parse(read(`${name}/etcdx.yml`))).toMatchObject({
      archive: true,
      "audit-log": "/var/lib/etcdx/audit.log",
      "backup-to": "s3://my-backups/a",
      "backup-recipients": recipient,
    });
    expect(read(`${name}/environment`)).toBe("AWS_REGION=test\n");
  }
  writeFileSync(
    join(dir, "cluster.json"),
    JSON.stringify({ ...JSON.parse(read("cluster.json")), protection: undefined }),
  );
  await init("add-member n4=d");
  expect(read("n4/etcdx.yml")).not.toMatch(/archive|audit-log|backup-to/);
});

test("the generated unit is the one in deploy", () => {
  const shipped = readFileSync(join(import.meta.dirname, "../../../deploy/etcdx.service"), "utf8");
  expect(shipped.slice(shipped.indexOf("[Unit]"))).toBe(SYSTEMD_UNIT);
});

test("a file in place of the directory is reported, and kept", async () => {
  const { dir, read } = workspace();
  writeFileSync(join(dir, "file"), "kept");
  const errors: unknown[] = [];
  const terminal = { out: () => {}, error: (text: unknown) => void errors.push(text) };
  expect(await runInit(["n1=a", `--dir=${join(dir, "file")}`], terminal)).toBe(1);
  expect(errors.join()).toContain("is not a directory: set --dir");
  expect(read("file")).toBe("kept");
});

test.each([
  ["Xy$k9&pQ", "Xy$k9&pQ"],
  ["two words # a comment", "two words"],
  ["a#b`c`", "a#b`c`"],
  [String.raw`"it's \"$HOME\""`, `it's "$HOME"`],
  ["'a\\b' ", "a\\b"],
])("a shell reads the variable %s as %s", (written, value) => {
  const text = environmentText(`A=${written}\rB=2\n`);
  const script = `${text}printf %s "$A|$B"`;
  expect(execFileSync("sh", ["-c", script], { encoding: "utf8" })).toBe(`${value}|2`);
  expect(environmentText(text)).toBe(text);
});

test("the auditing of reads is offered, and its absence reported", async () => {
  expect(await workspace().init("n1=a")).toContain("The audit log records no reads");
  const { init, read } = workspace();
  expect(await init("n1=a --audit-log-read-prefixes=/a/,/b/")).not.toContain("records no reads");
  expect(parse(read("n1/etcdx.yml"))["audit-log-read-prefixes"]).toBe("/a/,/b/");
});

test("a renewal replaces the installation script of an earlier release", async () => {
  const { dir, init, read } = workspace();
  await init("n1=a");
  const script = read("n1/install.sh");
  writeFileSync(join(dir, "n1/install.sh"), "earlier");
  await init("renew");
  expect(read("n1/install.sh")).toBe(script);
});
