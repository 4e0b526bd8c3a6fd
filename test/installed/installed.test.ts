// SPDX-License-Identifier: Apache-2.0
// @module-tag release
//
// The package as a user gets it: packed, installed into an empty folder that is then read-only, and
// run by an ordinary user on old and new releases of Node 26. Only a CI step runs this: it needs the registry,
// and packing rebuilds `dist`.

import { execFile, execFileSync, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { runNpm } from "../../scripts/run-npm.ts";
import { ETCDX_VERSION } from "../../src/api/versions.ts";
import { startEtcd } from "../../src/library/embed.ts";
import { blocks, pageProgram } from "../integration/package/node-page.ts";
import { deadLinks, shippedPaths } from "../release/documents.ts";
import { followTutorial } from "../release/tutorial.ts";
import { freePort } from "../support/harness/free-port.ts";
import { orLeftOut } from "../support/harness/left-out.ts";
import { ServerProcess } from "../support/harness/server-process.ts";
import { ServiceProcess } from "../support/harness/service-process.ts";
import { tempDir } from "../support/harness/temp-dir.ts";
import { isThorough } from "../support/harness/thorough.ts";

const root = join(import.meta.dirname, "../..");
const NOBODY = 65_534;
const isRoot = process.getuid?.() === 0;
/** A command prefix that switches to an ordinary user. */
const asUser = isRoot
  ? ["setpriv", `--reuid=${NOBODY}`, `--regid=${NOBODY}`, "--clear-groups", "env", "HOME=/nowhere"]
  : [];
const machine = process.arch === "x64" ? "amd64" : process.arch;
const GATE = { tags: ["thorough"] };
/** The oldest supported release, and the newest. */
const versions = ["26.15", "26"];

/** With TLS, since Node's versions differ most there. */
const program = `
import { readFileSync } from "node:fs";
import { Client, KVService } from "etcdx/client";
import { startEtcd } from "etcdx/embed";

const key = new TextEncoder().encode("greeting");
const url = "https://127.0.0.1:0";
const flags = ["--auto-tls", "--listen-client-urls=" + url, "--advertise-client-urls=" + url];
const [, , data] = process.argv;
const peer = "--listen-peer-urls=http://127.0.0.1:0";
const etcd = await startEtcd(["--data-dir=" + data, "--log-level=error", peer, ...flags]);
const authorities = readFileSync(data + "/fixtures/client/cert.pem");
const client = new Client({ endpoints: etcd.clientUrls, tls: { authorities } });
await client.call(KVService.put, { key, value: key });
const { kvs } = await client.call(KVService.range, { key });
client.close();
await etcd.stop();
console.log(new TextDecoder().decode(kvs[0]?.value));
`;

/** Installed on demand: together they are several hundred packages. */
const TOOLS = ["jest@30.5.2", "publint@0.3.25", "@arethetypeswrong/cli@0.18.5"];

const jestBody = `
test("a server, and a client with bytes, a watch and a lock", async () => {
  const server = await startEtcd();
  const etcd = new Etcd(server, { timeoutMs: 30000 });
  const watch = etcd.watch(Buffer.from("k"));
  await watch.started;
  await etcd.lock("job", () => etcd.put("k", new TextEncoder().encode("v")));
  await etcd.put("copy", (await etcd.get("k")).bytes);
  expect((await etcd.get("copy")).text).toBe("v");
  for await (const { key } of watch) if (key === "k") break;
  etcd.close();
  await server.stop();
}, 60000);

test("a cluster", async () => {
  const cluster = await startCluster(3);
  const etcd = new Etcd(cluster, { transport: "builtin", timeoutMs: 30000 });
  expect(await etcd.put("k", "v")).toBe(2);
  etcd.close();
  await cluster.stop();
}, 60000);
`;
const jestFiles = {
  "package.json": "{}",
  "default.test.js": `const { Etcd } = require("etcdx/client");
    const { startCluster, startEtcd } = require("etcdx/embed");${jestBody}`,
  "modules.test.mjs": `import { Etcd } from "etcdx/client";
    import { startCluster, startEtcd } from "etcdx/embed";${jestBody}`,
};

let folder = "";

/** A directory that the ordinary user may write to. */
function userDir(): string {
  const path = tempDir();
  if (isRoot) chownSync(path, NOBODY, NOBODY);
  return path;
}

/** A JSON transaction that writes, as `curl --http2` and Java's `HttpClient` send it. */
async function putOverJson(endpoint: string, key: string, value: string): Promise<void> {
  const put = { key: btoa(key), value: btoa(value) };
  const headers = {
    Connection: "Upgrade, HTTP2-Settings",
    Upgrade: "h2c",
    "HTTP2-Settings": "AAMAAABkAAQAAP__",
  };
  const call = request(`http://${endpoint}/v3/kv/txn`, { method: "POST", headers });
  call.end(JSON.stringify({ success: [{ requestPut: put }] }));
  const [answer] = await once(call, "response");
  expect(await json(answer)).toMatchObject({ succeeded: true, responses: [{}] });
}

const nodePackage = `node-linux-${process.arch}`;

/** Installs this Node, unless another test has. */
function nodeOf(version: string): string {
  const prefix = join(folder, `node-${version}`);
  if (!existsSync(prefix)) {
    execFileSync("chmod", ["u+w", folder]);
    mkdirSync(prefix);
    const words = ["--prefer-offline", "--prefix", prefix, `${nodePackage}@${version}`];
    runNpm(["install", ...words], prefix);
    execFileSync("chmod", ["u-w", folder]);
  }
  return join(prefix, "node_modules", nodePackage, "bin/node");
}

describe.runIf(orLeftOut(isThorough, "a step of CI installs the package"))(
  "the installed package",
  () => {
    beforeAll(() => {
      folder = mkdtempSync(join(tmpdir(), "etcdx-package-"));
      runNpm(["pack", "--pack-destination", folder]);
      writeFileSync(join(folder, "package.json"), '{ "private": true, "type": "module" }');
      runNpm(["install", "--prefer-offline", join(folder, `etcdx-${ETCDX_VERSION}.tgz`)], folder);
      mkdirSync(join(folder, "tools"));
      runNpm(["install", "--prefer-offline", "--prefix", join(folder, "tools"), ...TOOLS], folder);
      mkdirSync(join(folder, "jest"));
      for (const [name, text] of Object.entries(jestFiles)) {
        writeFileSync(join(folder, "jest", name), text);
      }
      writeFileSync(
        join(folder, "readme.mjs"),
        `${blocks("README.md", "js")}console.log(name.text);`,
      );
      writeFileSync(
        join(folder, "required.cts"),
        'import { Etcd } from "etcdx";\nnew Etcd().close();',
      );
      for (const name of ["main.mjs", "main.ts"]) writeFileSync(join(folder, name), program);
      writeFileSync(join(folder, "page.ts"), pageProgram("localhost:2379").text);
      chmodSync(folder, 0o555);
      execFileSync("chmod", ["-R", "a+rX,a-w", folder]);
    });
    afterAll(() => {
      execFileSync("chmod", ["-R", "u+w", folder]);
      rmSync(folder, { recursive: true, force: true });
    });

    test.each(versions)("serves, saves and restores on Node %s", GATE, async (version) => {
      const node = nodeOf(version);
      const run = (name: string, ...words: string[]): string => {
        const [file = "", ...rest] = [...asUser, node, name, ...words];
        return execFileSync(file, rest, { cwd: folder, encoding: "utf8", stdio: "pipe" });
      };
      expect(run("-p", "process.version")).toMatch(`v${version}`);
      const bin = join(folder, "node_modules/.bin");
      const dataDir = userDir();
      const command = {
        name: `Node ${version}`,
        words: [...asUser, node, `${bin}/etcdx`, "server"],
      };
      const server = await ServerProcess.start(command, { dataDir: join(dataDir, "m") });
      const ctl = (...words: string[]): string =>
        run(`${bin}/etcdctl`, "--endpoints", server.endpoint, ...words);
      expect(ctl("put", "greeting", "hello")).toBe("OK\n");
      expect(ctl("get", "greeting")).toBe("greeting\nhello\n");
      await putOverJson(server.endpoint, "farewell", "bye");
      expect(ctl("get", "farewell")).toBe("farewell\nbye\n");
      ctl("snapshot", "save", join(dataDir, "backup.db"));
      expect(await server.kill("SIGTERM")).toEqual({ code: null, signal: "SIGTERM" });
      const restored = join(dataDir, "restored");
      run(
        `${bin}/etcdx`,
        "util",
        "snapshot",
        "restore",
        join(dataDir, "backup.db"),
        "--data-dir",
        restored,
      );
      expect(run("main.mjs", restored)).toBe("greeting\n");
      expect(run("readme.mjs")).toBe("shop\n");
      expect(run("-p", 'typeof require("etcdx").Etcd')).toBe("function\n");
    });

    test.each(versions)("does on Node %s what the manual shows", GATE, async (version) => {
      const server = await startEtcd();
      const { text, prints } = pageProgram(server.clientUrls[0] ?? "");
      const place = userDir();
      symlinkSync(join(folder, "node_modules"), join(place, "node_modules"));
      writeFileSync(join(place, "page.mjs"), text);
      const [file = "", ...words] = [...asUser, nodeOf(version), "page.mjs"];
      const run = await promisify(execFile)(file, words, { cwd: place });
      expect(run).toEqual({ stdout: prints, stderr: "" });
      await server.stop();
    });

    const tool = (name: string): string => join(folder, "tools/node_modules/.bin", name);

    test.each([
      ["26.15", "default.test.js", []],
      ["26", "default.test.js", []],
      ["26", "modules.test.mjs", ["--experimental-vm-modules"]],
    ])("runs in Jest on Node %s: %s", GATE, (version, file, flags) => {
      const words = [...flags, tool("jest"), `--cacheDirectory=${tempDir()}`, file];
      const run = spawnSync(nodeOf(version), words, {
        cwd: join(folder, "jest"),
        timeout: 100_000,
      });
      expect(String(run.stderr)).toMatch(/Tests: +2 passed, 2 total/);
      expect(String(run.stderr)).not.toMatch(/did not exit|built-in transport/);
      expect(run.status).toBe(0);
    });

    test.each([
      ["publint", "--strict"],
      ["attw", "--no-color"],
    ])("passes %s", GATE, (name, flag) => {
      const words = [tool(name), join(folder, `etcdx-${ETCDX_VERSION}.tgz`), flag];
      const { status, stdout, stderr } = spawnSync(process.execPath, words, { cwd: folder });
      expect(status, `${stdout}${stderr}`).toBe(0);
    });

    test.each(["client", "embed"])(
      "says on Node 24 that etcdx/%s needs a newer one",
      GATE,
      (name) => {
        for (const load of ["import", "require"]) {
          const run = spawnSync(nodeOf("24"), ["-e", `${load}("etcdx/${name}")`], { cwd: folder });
          expect(String(run.stderr)).toContain(
            "etcdx needs Node 26.15 or newer, and this is Node 24.",
          );
        }
      },
    );

    test("has declarations that a strict compiler takes", GATE, () => {
      const words = ["--noEmit", "--strict", "--target", "es2024", "--module", "nodenext"];
      words.push("--types", "node", "--typeRoots", join(root, "node_modules/@types"));
      words.push("main.ts", "page.ts", "required.cts");
      execFileSync(join(root, "node_modules/.bin/tsc"), words, { cwd: folder, stdio: "pipe" });
    });
  },
);

// In this file, so that the tests run one after the other: packing rebuilds `dist`.
test.runIf(orLeftOut(isThorough, "a step of CI makes the release tarball"))(
  "the release tarball runs where there is no Node: unpacked into an empty folder, its own Node serves clients and runs the tutorial",
  async () => {
    const folder = tempDir();
    const script = [join(root, "scripts/release-tarball.ts"), machine, `--to=${folder}`];
    execFileSync(process.execPath, script, { stdio: "pipe" });
    const title = `etcdx-${ETCDX_VERSION}-linux-${machine}`;
    expect(readdirSync(folder)).toEqual([`${title}.tar.gz`]);
    const place = join(folder, "empty");
    mkdirSync(place);
    execFileSync("tar", ["-xzf", join(folder, `${title}.tar.gz`), "-C", place]);
    expect(readdirSync(place)).toEqual([title]);

    // The only program that the launcher needs; the links show that it finds its own folder.
    const programs = join(folder, "programs");
    mkdirSync(programs);
    symlinkSync("/usr/bin/readlink", join(programs, "readlink"));
    for (const name of ["etcd", "etcdctl"]) {
      symlinkSync(join(place, title, "bin", name), join(programs, name));
    }
    const environment = { PATH: programs };
    const [client, peer] = [await freePort(), await freePort()];
    const url = `http://127.0.0.1:${client}`;
    const service = await ServiceProcess.start(
      [
        join(programs, "etcd"),
        `--data-dir=${join(folder, "data")}`,
        `--listen-client-urls=${url}`,
        `--advertise-client-urls=${url}`,
        `--listen-peer-urls=http://127.0.0.1:${peer}`,
      ],
      { environment },
    );
    const ctl = (...words: string[]): string => {
      const given = [`--endpoints=${url}`, ...words];
      return execFileSync(join(programs, "etcdctl"), given, { env: environment, encoding: "utf8" });
    };
    expect(ctl("put", "greeting", "hello")).toBe("OK\n");
    expect(ctl("get", "greeting")).toBe("greeting\nhello\n");
    expect(await service.stop()).toBe("SIGTERM");

    const unpacked = join(place, title);
    expect(deadLinks(unpacked, shippedPaths(unpacked))).toEqual([]);
    await followTutorial(join(unpacked, "bin"));
  },
  300_000,
);
