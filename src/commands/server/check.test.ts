// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { TestAuthority } from "../../../test/support/harness/certificates.ts";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { runServer } from "./run.ts";

interface Answer {
  readonly code: number;
  /** Words of the table's lines, by the option's name. */
  readonly rows: ReadonlyMap<string, string>;
  readonly warnings: readonly string[];
  readonly problems: readonly string[];
}

async function ask(
  flags: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<Answer> {
  let text = "";
  const stdout = { write: (part: string) => (text += part) };
  const stderr = { write: () => expect.unreachable("nothing is logged") };
  const io = { environment, programName: "etcdx", stdout, stderr };
  const asks = "ETCD_CHECK_CONFIG" in environment ? [] : ["--check-config"];
  const code = await runServer([...asks, ...flags], io, {
    start: () => expect.unreachable("nothing is started"),
  });
  const lines = text.trim().split("\n");
  const after = (mark: string) =>
    lines.filter((line) => line.startsWith(mark)).map((line) => line.slice(mark.length));
  const rows = lines.slice(0, lines.indexOf("")).map((line) => line.split(/ {2,}/));
  return {
    code,
    rows: new Map(rows.map(([name = "", ...rest]) => [name, rest.join(" ")])),
    warnings: after("Warning: "),
    problems: after("Problem: "),
  };
}

test("tells what holds and who has set it, and leaves no trace", async () => {
  const dataDir = join(tempDir(), "data");
  const flags = ["--data-dir", dataDir, "--discovery-password=secret", "--election-timeout=2000"];
  const answer = await ask(flags, { ETCD_NAME: "m1" });
  expect(answer).toMatchObject({ code: 0, problems: [] });
  expect(Object.fromEntries(answer.rows)).toMatchObject({
    name: "ETCD_NAME m1",
    "data-dir": `flag ${dataDir}`,
    "election-timeout": "flag 2000",
    "heartbeat-interval": "default 100",
    "raft-read-timeout": "default 5s",
    "initial-cluster": "default m1=http://localhost:2380",
    "discovery-password": "flag (not shown)",
  });
  expect(existsSync(dataDir)).toBe(false);
});

test("may be asked by a variable", async () => {
  expect(await ask([], { ETCD_CHECK_CONFIG: "true" })).toMatchObject({ code: 0, problems: [] });
});

test("tells all problems at once, with the nearest known word", async () => {
  const flags = [
    ...["--log-levl=debug", "--max-wals", "x", "--heartbeat-interval=0", "--auto-compaction-mode"],
    ...["revison", "--feature-gates=CompactHashChek=true", "--auth-token=jwt"],
    "--listen-client-urls=http://127.0.0.1:1",
  ];
  const answer = await ask(flags, { ETCD_ELECTION_TIMEOUT: "soon", ETCD_HEARTBEAT_INTERVAL: "5" });
  expect(answer.code).toBe(1);
  expect(answer.problems).toEqual([
    "flag provided but not defined: -log-levl (did you mean --log-level?)",
    'invalid value "x" for flag -max-wals: parse error',
    expect.stringContaining("(did you mean CompactHashCheck?)"),
    expect.stringContaining("environment-variable: ETCD_HEARTBEAT_INTERVAL"),
    'invalid value "soon" for ETCD_ELECTION_TIMEOUT: parse error',
    "--heartbeat-interval must be >0 (set to 0ms)",
    expect.stringContaining("--advertise-client-urls is required"),
    'unknown auto-compaction-mode "revison" (did you mean revision?)',
    expect.stringContaining("auth"),
  ]);
});

test("tells what in a file is unknown, given twice or left aside", async () => {
  const path = join(tempDir(), "etcd.yml");
  writeFileSync(path, "name: a\ndata-dri: d\nname: m1\nmax-wals: 1.5\nsnapshot-count: x\n");
  const answer = await ask(["--config-file", path, "--max-snapshots=1"]);
  expect(answer.rows.get("name")).toBe(`${path} m1`);
  expect(answer.rows.get("max-snapshots")).toBe("default 5");
  expect(answer.warnings).toEqual(
    expect.arrayContaining([
      "unknown keys in the configuration file have no effect: data-dri (did you mean data-dir?)",
      "set more than once; only one of them takes effect: name",
      "flags are ignored when a configuration file is used: max-snapshots",
    ]),
  );
  expect(answer.problems).toEqual([
    expect.stringContaining("number 1.5 into Go struct field configYAML.Config.max-wals"),
    expect.stringContaining("string into Go struct field configYAML.Config.snapshot-count"),
  ]);
});

test.each(["--audit-log", "--log-outputs"])("%s below a file is a problem", async (flag) => {
  const { problems } = await ask([
    `--data-dir=${tempDir()}`,
    `${flag}=${import.meta.filename}/log`,
  ]);
  expect(problems).toEqual([expect.stringContaining("not a directory")]);
});

test("tells what this machine would refuse", async () => {
  const dataDir = tempDir();
  mkdirSync(join(dataDir, "proxy"));
  const { certFile } = await (await TestAuthority.create("a", tempDir())).issue("m1");
  const answer = await ask([
    `--data-dir=${dataDir}`,
    "--listen-peer-urls=http://192.0.2.1:2380",
    `--cert-file=${certFile}`,
    "--key-file=/nowhere/key.pem",
    "--initial-cluster=other=http://localhost:2380",
    "--log-outputs=/nowhere/etcd.log",
    "--audit-log=/nowhere/audit.log",
    "--auth-token=jwt,sign-method=RS256,pub-key=/nowhere/key.pub",
  ]);
  expect(answer.code).toBe(1);
  expect(answer.problems).toEqual([
    expect.stringContaining("v2 http proxy has already been deprecated"),
    "cannot write to /nowhere, which --log-outputs needs: no such file or directory",
    "cannot write to /nowhere, which --audit-log needs: no such file or directory",
    "open /nowhere/key.pem: no such file or directory",
    expect.stringContaining("/nowhere/key.pub"),
    expect.stringMatching(
      /^cannot listen on http:\/\/192\.0\.2\.1:2380: cannot assign requested address/,
    ),
    expect.stringContaining("couldn't find local name"),
  ]);
  expect(readdirSync(dataDir)).toEqual(["proxy"]);
});

test("a certificate that peers would reject is a warning, since the member starts with it", async () => {
  const { certFile, keyFile } = await (await TestAuthority.create("a", tempDir())).issue("m1");
  const answer = await ask([
    `--data-dir=${tempDir()}`,
    "--listen-peer-urls=https://127.0.0.1:2380",
    "--initial-advertise-peer-urls=https://127.0.0.1:2380",
    "--initial-cluster=default=https://127.0.0.1:2380",
    `--peer-cert-file=${certFile}`,
    `--peer-key-file=${keyFile}`,
    `--peer-trusted-ca-file=${(await TestAuthority.create("b", tempDir())).caFile}`,
  ]);
  expect(answer.code).toBe(0);
  expect(answer.warnings.filter((text) => text.includes(certFile))).toEqual([
    expect.stringContaining("this member's certificate is signed by an unknown CA"),
  ]);
});

test("a file takes our durations as the flags do, and names the section of a TLS key", async () => {
  const path = join(tempDir(), "etcd.yml");
  writeFileSync(path, "backup-interval: 30m\ncert-file: a.pem\n");
  const answer = await ask(["--config-file", path]);
  expect(answer.rows.get("backup-interval")).toBe(`${path} 30m0s`);
  expect(answer.warnings.join()).toContain("(did you mean client-transport-security.cert-file?)");
});

test("it says when a start would refuse --force-new-cluster", async () => {
  const { warnings } = await ask([`--data-dir=${tempDir()}`, "--force-new-cluster"]);
  expect(warnings).toContainEqual(expect.stringContaining("refuses --force-new-cluster if"));
});
