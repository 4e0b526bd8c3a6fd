// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// The commands that `etcdx ctl` adds for daily work, against genuine etcd.

import { existsSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { parse } from "yaml";
import { ownProgram } from "../../../src/cli/own-program.ts";
import { runProgram } from "../../../src/cli/program.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { runInit } from "../../../src/commands/init/run.ts";
import { Etcd } from "../../../src/library/client.ts";
import { PersonsTerminal } from "../../integration/commands/persons-terminal.ts";
import { MemoryTerminal, runOther } from "../../integration/commands/run-ctl.ts";
import { storedObject } from "../../integration/top/kubernetes-object.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { genuineCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const WEB = "/registry/deployments/default/web";
const SECRET = "/registry/secrets/default/db";
let open: ServerProcess;
let guarded: ServerProcess;
let metrics: string;
let environment: Record<string, string>;

async function run(terminal: MemoryTerminal, line: string | readonly string[]) {
  const words = typeof line === "string" ? line.split(" ") : line;
  const program = ownProgram(ctlProgram, "etcdx ctl");
  const code = await runProgram(program, words, { environment, terminal });
  const [out = "", error = ""] = [terminal.stdout, terminal.stderr].map((text) =>
    Buffer.from(text, "latin1").toString(),
  );
  return { code, out, error: stripVTControlCharacters(error) };
}
const ctl = (line: string | readonly string[], input = "") => run(new MemoryTerminal(input), line);
const seen = (line: string) => run(new PersonsTerminal(), line);

const deployment = (image: string): Buffer =>
  storedObject({
    kind: "Deployment",
    apiVersion: "apps/v1",
    metadata: { name: "web", namespace: "default", managedFields: [{ manager: "kubectl" }] },
    spec: { replicas: 3, template: { spec: { containers: [{ name: "web", image }] } } },
  });

beforeAll(async () => {
  const command = genuineCommand();
  if (command === undefined) throw new Error("etcd is not built");
  metrics = `127.0.0.1:${await freePort()}`;
  open = await ServerProcess.start(command, { args: [`--listen-metrics-urls=http://${metrics}`] });
  guarded = await ServerProcess.start(command);
  const etcd = new Etcd(open.endpoint, { timeoutMs: 60_000 });
  for (const image of ["nginx:1.26", "nginx:1.27"]) await etcd.put(WEB, deployment(image));
  const data = { password: "hunter2" };
  await etcd.put(SECRET, storedObject({ kind: "Secret", apiVersion: "v1", data }));
  await etcd.put("/app/text", "one\ntwo\nThree 3\nfour.\nfive\ntwo-fold\n");
  await etcd.put("/app/two", "");
  await etcd.put("/odd/\x1b[2J", "red \x1b[31m");
  await etcd.put("/odd/binary", Buffer.from("\xff\0red", "latin1"));
  await etcd.put("/odd/sealed", "k8s:enc:aescbc:v1:key:red");
  await etcd.put("/slow", "a".repeat(80));
  etcd.close();
  environment = {};
  for (const line of ["user add root:s3cret", "user grant-role root root", "auth enable"])
    await ctl(`${line} --endpoints ${guarded.endpoint}`);
});
afterAll(() => Promise.all([open.dispose(), guarded.dispose()]));

beforeEach(async () => {
  environment = { XDG_CONFIG_HOME: tempDir() };
  await ctl(`context add open --endpoints ${open.endpoint}`);
  await ctl("context use open");
});

const fileOf = (name: string): string =>
  join(environment["XDG_CONFIG_HOME"] ?? "", "etcdx/contexts", `${name}.json`);

test("two clusters are saved, used and removed", async () => {
  const add = `context add prod --endpoints ${guarded.endpoint} --user root:s3cret`;
  expect(await ctl(add)).toMatchObject({ code: 0, error: "" });
  expect(readFileSync(fileOf("prod"), "utf8")).not.toContain("s3cret");
  expect((await ctl("put where prod --context prod", "s3cret\n")).out).toBe("OK\n");
  expect((await ctl("get where")).out).toBe("");
  expect((await ctl(`${add} --store-password`)).error).toContain("add --replace");
  const added = await ctl(`${add} --store-password --replace -w json`);
  expect(JSON.parse(added.out)).toMatchObject({ user: "root", "password-stored": true });
  expect(statSync(fileOf("prod")).mode & 0o777).toBe(0o600);
  expect(readdirSync(join(fileOf("prod"), ".."))).toEqual(["open.json", "prod.json"]);
  expect(parse((await ctl("context use prod -w yaml")).out)).toEqual([
    { name: "prod", current: true },
  ]);
  expect((await ctl("get where")).out).toBe("where\nprod\n");
  expect((await ctl("__completeNoDesc get wh")).out).toBe("where\n:4\n");
  expect((await ctl("__completeNoDesc get --context p")).out).toBe("prod\n:4\n");
  expect((await ctl("context list")).out).toBe(
    `  open  ${open.endpoint}\n* prod  ${guarded.endpoint}\n`,
  );
  for (const line of [
    "context show",
    "context show -w json",
    "context list -w yaml",
    "get a --debug",
  ])
    expect(JSON.stringify(await ctl(line))).toMatch(/^(?!.*s3cret)\{"code":0/);
  expect((await ctl("top --once")).out).toMatch(/^ HEALTHY {2}\[prod\] 1\/1 up.*LATENCY/s);
  expect(JSON.parse((await ctl("doctor -w json")).out).status).not.toBe("unknown");
  expect((await ctl("context remove prod")).out).toContain("no context is current now");
  expect((await ctl("context list")).out).toBe(`  open  ${open.endpoint}\n`);
});

test("backup takes a context, and init prints the command that adds one", async () => {
  const etcdx = [process.execPath, join(import.meta.dirname, "../../../bin/etcdx")];
  const words = ["backup", "--dry-run", "--data-dir", tempDir(), "--context", "open"];
  const own = { ...environment, ETCDX_CACHE_DIR: tempDir(), ETCDCTL_ENDPOINTS: guarded.endpoint };
  expect(await runOther(etcdx, words, { environment: own })).toMatchObject({ code: 0 });
  const [terminal, folder] = [new PersonsTerminal(), join(tempDir(), "cluster")];
  await runInit([`n1=localhost:${await freePort()}`, "--dir", folder], terminal);
  const add = /etcdx ctl (context add NAME .*)/.exec(terminal.stdout)?.[1];
  await ctl(`${add} --check=false`);
  expect((await ctl("context show NAME")).out).toContain(join(folder, "admin/client.key"));
});

test("a connection that does not work is not saved", async () => {
  const dead = `127.0.0.1:${await freePort()}`;
  const cases = {
    [`--endpoints ${dead}`]: "nothing is listening",
    [`--endpoints ${guarded.endpoint} --user root:wrong`]: "wrong user name or password",
    [`--endpoints ${metrics}`]: "as a metrics port does",
  };
  for (const [flags, cause] of Object.entries(cases)) {
    const outcome = await ctl(`context add bad ${flags}`);
    expect(outcome).toMatchObject({ code: 2, error: expect.stringContaining(cause) });
  }
  expect(existsSync(fileOf("bad"))).toBe(false);
  const partly = await ctl(`context add half --endpoints ${dead},${open.endpoint}`);
  expect(partly).toMatchObject({ code: 0, error: expect.stringContaining(`Warning: ${dead}`) });
  expect((await ctl(`context add later --endpoints ${dead} --check=false`)).code).toBe(0);
});

test.each([
  ["two /app/", "/app/text:two\n/app/text:two-fold\n/app/two\n"],
  ["two /app/ --keys-only", "/app/two\n"],
  ["two /app/ --values-only -c", "/app/text:2\n"],
  ["-l two /app/", "/app/text\n/app/two\n"],
  ["-L five /app/", "/app/two\n"],
  ["-in three /app/", "/app/text:3:Three 3\n"],
  ["-x -m1 two|five /app/t --values-only", "/app/text:two\n"],
  ["-F . /app/", "/app/text:four.\n"],
  ["-o [[:digit:]] /app/", "/app/text:3\n"],
  ["-v o|e /app/", "/app/two:\n"],
  ["--word-regexp -e fo -e fold /app/", "/app/text:two-fold\n"],
  [
    "-A1 ^(one|five) /app/",
    "/app/text:one\n/app/text-two\n--\n/app/text:five\n/app/text-two-fold\n",
  ],
  ["-B1 -e \\-fold /app/", "/app/text-five\n/app/text:two-fold\n"],
  ["-q two", ""],
  ["nginx:1", `${WEB}:        image: nginx:1.27\n`],
  ["nginx:1 --rev 2", `${WEB}:        image: nginx:1.26\n`],
  ["kubectl --show-managed-fields", `${WEB}:  - manager: kubectl\n`],
  ["hunter --show-secrets", `${SECRET}:  password: hunter2\n`],
  ["password", `${SECRET}:  password: (hidden)\n`],
])("grep %s", async (words, out) => {
  expect(await ctl(`grep ${words}`)).toMatchObject({ code: 0, out });
});

test("grep says what it has not searched, and has the exit codes of grep", async () => {
  expect(await ctl("grep hunter|aHVudGVy|hidden|folded|kubectl")).toEqual({
    code: 2,
    out: "",
    error:
      "Error: nothing was found; not searched: the data of 1 Secret (see --show-secrets), and 1 object that kube-apiserver has encrypted\n",
  });
  expect((await ctl("grep -q hunter")).code).toBe(2);
  expect(await ctl("grep hunter /app/")).toEqual({ code: 1, out: "", error: "" });
  expect((await ctl("grep -L hunter")).out).not.toContain(SECRET);
  for (const line of ["grep (", "grep", "grep a --rev 9999", "grep a --nope", "grep a -m -1"])
    expect((await ctl(line)).code, line).toBe(2);
  const endless = await ctl("grep (a+)+b /slow --command-timeout 2s");
  expect(endless).toMatchObject({ code: 2, error: expect.stringContaining("cannot finish") });
  expect((await ctl("g /slow --keys-only")).out).toBe("/slow\n\n");
});

test("grep keeps users' bytes from acting on a terminal, in every format", async () => {
  expect((await seen("grep red /odd/")).out).toBe(
    "/odd/\\x1b[2J:red \\x1b[31m\n/odd/binary: binary value matches\n",
  );
  const records = [
    { key_base64: btoa("/odd/\x1b[2J"), line: 1, text_base64: btoa("red \x1b[31m") },
    { key: "/odd/binary", line: 1, text_base64: "/wByZWQ=" },
  ];
  const lines = (await ctl("grep red /odd/ -w json")).out.trimEnd().split("\n");
  expect(lines.map((line) => JSON.parse(line))).toEqual(records);
  expect(parse((await ctl("grep five -w yaml")).out)).toEqual([
    { key: "/app/text", line: 5, text: "five" },
  ]);
});

test("grep reads a snapshot", async () => {
  const file = join(tempDir(), "backup.db");
  await ctl(`snapshot save ${file}`);
  expect((await ctl(`grep -l nginx:1.27 --snapshot ${file}`)).out).toBe(`${WEB}\n`);
});

test("on a terminal, settings that cannot work end a command with their cause", async () => {
  const cases = {
    "127.0.0.1": "127.0.0.1 has no port",
    [metrics]: `${metrics} serves HTTP but not etcd's API`,
    [`https://${open.endpoint}`]: "the server does not use TLS",
  };
  // Only the error can end these commands before the test does.
  const commands = [
    "put a b",
    "watch a",
    "lease keep-alive 1 --dial-timeout 1h",
    `snapshot save ${tempDir()}/a`,
  ];
  for (const [endpoint, cause] of Object.entries(cases)) {
    const flags = `--endpoints ${endpoint} --command-timeout 1h`;
    for (const outcome of await Promise.all(commands.map((line) => seen(`${line} ${flags}`)))) {
      expect(outcome).toMatchObject({ out: "", error: expect.stringContaining(`Error: ${cause}`) });
      expect(outcome.code).not.toBe(0);
    }
  }
  expect((await seen(`put a b --endpoints 127.0.0.1,${open.endpoint}`)).out).toBe("OK\n");
});

test("edit asks before it replaces JSON by something else, and names the context", async () => {
  await ctl('put /json {"a":1}');
  environment["EDITOR"] = "sed -i s/}//";
  const { code, error } = await seen("edit /json");
  const kept = /your edits are in (\S+)/.exec(error)?.[1] ?? "";
  expect([code, readFileSync(kept, "utf8")]).toEqual([1, '{"a":1']);
  rmSync(join(kept, ".."), { recursive: true });
  expect(error).toContain("[open] The value is no longer valid JSON. Save it? [y/N]");
  expect(await ctl("edit /json")).toMatchObject({
    code: 1,
    error: expect.stringContaining("no longer valid JSON, which only put accepts"),
  });
});

test("on a terminal, history, diff and undo show the lines that have changed", async () => {
  const change = "    -         image: nginx:1.26\n    +         image: nginx:1.27\n";
  const history = (await seen(`history ${WEB}`)).out;
  expect(history).toContain("managedFields: (folded)");
  expect(history.split("version 2\n")[1]).toBe(
    `    @ 9 unchanged lines\n          spec:\n            containers:\n            - name: web\n${change}oldest available revision: 1\n`,
  );
  for (const line of [
    `diff ${WEB} --from-rev 2 --values`,
    `history --prefix ${WEB} --since 2 --values`,
  ])
    expect((await seen(line)).out, line).toContain(change);
  const back = "    -         image: nginx:1.27\n    +         image: nginx:1.26\n";
  expect((await seen(`undo ${WEB} --dry-run`)).out).toContain(back);
  const asked = await seen(`undo --prefix ${WEB} --to 2`);
  expect([asked.code, asked.out]).toEqual([1, expect.stringContaining(back)]);
  expect(asked.error).toContain("[open] Write 1 key? [y/N]");
  for (const line of [`history ${SECRET}`, `diff ${SECRET} --from-rev 1 --values`]) {
    expect((await seen(line)).out).toContain("password: (hidden)");
    expect((await seen(`${line} --show-secrets`)).out).toContain("password: hunter2");
    expect((await ctl(line)).out).toContain("k8s\0");
  }
  expect((await seen("history --prefix /odd/ --values")).out).not.toContain("\x1b");
});

test("an empty get tells a person of the keys below it", async () => {
  const hint = "no such key, but 2 keys have this prefix: add --prefix, or use ls\n";
  expect(await seen("get /app/")).toEqual({ code: 0, out: "", error: hint });
  expect((await seen("get /nothing")).error).toBe("");
  expect(await ctl("get /app/")).toEqual({ code: 0, out: "", error: "" });
});
