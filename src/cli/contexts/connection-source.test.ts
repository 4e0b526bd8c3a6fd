// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { chmodSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { MemoryTerminal, runCtl } from "../../../test/integration/commands/run-ctl.ts";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { platformSettings } from "../../commands/ctl/context/platform-settings.ts";
import { openTimedSession } from "../connect.ts";
import { CommandReporter } from "../failures/command-reporter.ts";
import { parseFlags } from "../flags/flag-parser.ts";
import { globalFlags } from "../flags/global-flags.ts";
import { inCompatMode, ownProgram } from "../own-program.ts";
import { ContextStore } from "./context-store.ts";
import { inContext } from "./suggested-commands.ts";

const base = { name: "", summary: "", groups: [], commands: [], globalFlags };
const OTHER = { ETCDCTL_ENDPOINTS: "other:1", ETCDCTL_USER: "eve:e" };
let home: string;
let store: ContextStore;

beforeEach(() => {
  home = tempDir();
  store = new ContextStore({ HOME: home });
  const prod = { endpoints: "a:1,b:1", user: "ann", password: "p" };
  store.save("prod", new Map(Object.entries(prod)));
  store.save("test", new Map(Object.entries({ endpoints: "t:1", user: "tom" })));
  store.use("prod");
});

/** Where a command line connects, as whom, and what it says about that. */
async function connection(line: string, variables = {}, program = ownProgram(base, "etcdx ctl")) {
  const parsed = parseFlags(line.split(" ").filter(Boolean), program.globalFlags);
  if (!parsed.ok) throw new Error(parsed.error);
  const terminal = new MemoryTerminal("typed\n");
  const environment = { HOME: home, ...variables };
  const reporter = new CommandReporter(terminal, parsed.words.values);
  const call = { ...parsed.words, reporter, words: [], program, terminal, environment };
  const { options, context, deadlineMs } = await openTimedSession(call);
  const to = `${Object.values(options.login ?? {}).join(":")}@${options.endpoints.join()}`;
  return { to, context, deadlineMs, told: terminal.stderr, printed: terminal.stdout };
}

test.each([
  ["", {}, "ann:p@a:1,b:1", "prod", /^$/],
  ["--context prod", { ...OTHER, ETCDCTL_CACERT: "/missing" }, "ann:p@a:1,b:1", "prod", /^$/],
  ["--context prod --endpoints http://b:1", {}, "ann:p@http://b:1", "prod", /^$/],
  ["--context test --password q", {}, "tom:q@t:1", "test", /^$/],
  ["", { ETCDCTL_CONTEXT: "test" }, "tom:typed@t:1", "test", /^Password for the context test/],
  ["--endpoints x:1", { ETCDCTL_CONTEXT: "test" }, "@x:1", undefined, /^$/],
  ["--endpoints x:1", {}, "@x:1", undefined, /^$/],
  ["--endpoints x:1", { ETCDCTL_ENDPOINTS: "" }, "@x:1", undefined, /^$/],
  ["", { ...OTHER, ETCDCTL_DISCOVERY_SRV: "" }, "eve:e@other:1", undefined, /prod is not used/],
  ["", OTHER, "eve:e@other:1", undefined, /prod is not used, because ETCDCTL_ENDPOINTS/],
  ["--context test", { ETCDCTL_PASSWORD: "q" }, "tom:q@t:1", "test", /^$/],
  ["--context test", { ...OTHER, ETCDCTL_PASSWORD: "q" }, "tom:typed@t:1", "test", /^Password/],
  ["", { ETCDCTL_PASSWORD: "q" }, "ann:p@a:1,b:1", "prod", /^$/],
])("a context is used whole or not at all: %j %j", async (line, variables, to, context, told) => {
  const found = await connection(line, variables);
  expect(found).toMatchObject({ to, context, told: expect.stringMatching(told), printed: "" });
});

test.each([
  ["--context prod --endpoints x:1", {}, /can only choose among its endpoints/],
  ["--context prod --user u:v", {}, /--user cannot change it/],
  ["--user u:v", {}, /because --user is set, and nothing else names a cluster/],
  ["", { ETCDCTL_USER: "u:v" }, /because ETCDCTL_USER is set, and nothing else/],
  ["--discovery-srv=", {}, /because --discovery-srv is set, and nothing else/],
  ["", { ETCDCTL_CONTEXT: "" }, /ETCDCTL_CONTEXT is empty/],
  ["", { ETCDCTL_CLIENT_CONFIG: "" }, /ETCDCTL_CLIENT_CONFIG is empty/],
  ["", { ETCDCTL_CLIENT_CONFIG: "", ETCDCTL_USER: "u:v" }, /ETCDCTL_CLIENT_CONFIG is empty/],
  ["", { ETCDCTL_ENDPOINTS: "" }, /ETCDCTL_ENDPOINTS is empty/],
  ["--context=", {}, /invalid context name ""/],
  ["--context ../prod", {}, /invalid context name/],
  ["--context dev", {}, /no context is called dev; the contexts: prod, test/],
  ["", { ...OTHER, ETCDCTL_CONTEXT: "prod" }, /are both set/],
])("%j %j is refused", async (line, variables, message) => {
  await expect(connection(line, variables)).rejects.toThrow(message);
});

test("etcdctl has no contexts, and a missing current one is never replaced by localhost", async () => {
  store.remove("prod");
  expect((await connection("", {}, inCompatMode(base))).to).toBe("@127.0.0.1:2379");
  await expect(connection("")).rejects.toThrow("no context is called prod");
});

test("a context's timeout applies, and a password that others can read is reported", async () => {
  store.save("slow", new Map(Object.entries({ endpoints: "s:1", "command-timeout": "1h" })));
  const startMs = Date.now();
  expect((await connection("--context slow")).deadlineMs - startMs).toBeGreaterThanOrEqual(
    3_600_000,
  );
  chmodSync(store.fileOf("prod"), 0o644);
  expect((await connection("")).told).toContain("other users can read the password");
});

test.each(["utf8", "utf16le"] as const)("the current context may be saved in %s", (encoding) => {
  writeFileSync(join(home, ".config/etcdx/current-context"), "\uFEFFtest \r\n", encoding);
  expect(store.current()).toBe("test");
});

test("a client file without endpoints does not replace a context by localhost", async () => {
  store.save("login", new Map([["user", "u:v"]]));
  const flag = `--client-config ${store.fileOf("login")}`;
  await expect(connection(flag, { ETCDCTL_CONTEXT: "test" })).rejects.toThrow("add --endpoints");
});

test("a context that could not be read again is not saved", () => {
  expect(() => store.save("prod", new Map([["endpoints", ","]]))).toThrow("must be a list");
  expect(store.read("prod").get("endpoints")).toBe("a:1,b:1");
});

test("a client file and the variables of another cluster do not exchange logins", async () => {
  const file = store.fileOf("prod");
  const named = { ETCDCTL_CLIENT_CONFIG: file };
  store.use(undefined);
  await expect(connection("", { ...named, ETCDCTL_ENDPOINTS: "other:1" })).rejects.toThrow(
    "ETCDCTL_ENDPOINTS names other:1, which is not the cluster of",
  );
  const same = await connection("", { ...named, ETCDCTL_ENDPOINTS: "http://b:1" });
  expect(same).toMatchObject({ to: "ann:p@http://b:1", told: "" });
  store.save("bare", new Map([["endpoints", "a:1"]]));
  const flag = `--client-config ${store.fileOf("bare")}`;
  expect(await connection(flag, { ...OTHER, ETCDCTL_CACERT: "/missing" })).toMatchObject({
    to: "@a:1",
    told: expect.stringContaining("ignoring ETCDCTL_CACERT, ETCDCTL_USER"),
  });
  const onlyLogin = await connection(flag, { ETCDCTL_USER: "u:v" });
  expect(onlyLogin).toMatchObject({ to: "u:v@a:1", told: "" });
});

test.each([
  [
    "kubeadm",
    "manifests/etcd.yaml",
    "    - --listen-client-urls=",
    "pki/etcd",
    "ca",
    "healthcheck-client",
  ],
  [
    "k3s",
    "server/db/etcd/config",
    "listen-client-urls: ",
    "server/tls/etcd",
    "server-ca",
    "client",
  ],
  [
    "rke2",
    "server/db/etcd/config",
    "listen-client-urls: ",
    "server/tls/etcd",
    "server-ca",
    "client",
  ],
])("the files of %s are found", (platform, member, setting, folder, ca, client) => {
  expect(() => platformSettings(platform, home)).toThrow(/no such file.*--dir/);
  const files = [`${ca}.crt`, `${client}.crt`, `${client}.key`].map((name) =>
    join(home, folder, name),
  );
  for (const file of [...files, join(home, member)]) {
    mkdirSync(join(file, ".."), { recursive: true });
    writeFileSync(file, `a: b\n${setting}https://[::1]:2479,https://[fd00::1]:2479\n`);
  }
  expect([...platformSettings(platform, home).values()]).toEqual(["https://[::1]:2479", ...files]);
});

test("add never saves the default endpoint in place of a variable's, and works beside a damaged file", async () => {
  const add = (line: string, variables = {}) =>
    runCtl(`context add new --check=false ${line}`.split(" "), {
      environment: { HOME: home, ...variables },
    });
  expect(await add("--user u:v", OTHER)).toMatchObject({
    code: 128,
    stderr: expect.stringContaining("ETCDCTL_ENDPOINTS, ETCDCTL_USER would be ignored"),
  });
  expect((await add("--user u:v", { ETCDCTL_CONTEXT: "prod" })).code).toBe(128);
  const current = join(home, ".config/etcdx/current-context");
  rmSync(current);
  symlinkSync("missing", current);
  await expect(connection("")).rejects.toThrow("current-context");
  expect(await add("--endpoints n:1")).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("It connects to n:1\n"),
  });
});

test("suggested commands name the context", () => {
  const advice = "etcdx ctl alarm disarm\netcdx ctl defrag --endpoints=a:1\n";
  expect(inContext(advice, "prod")).toBe(advice.replaceAll("ctl", "ctl --context=prod"));
});
