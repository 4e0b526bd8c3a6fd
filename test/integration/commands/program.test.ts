// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

/** The program as a process: its names, its start on an old Node, TLS, and its errors. */
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  closeSync,
  cpSync,
  existsSync,
  openSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:net";
import { delimiter, join } from "node:path";
import * as grpc from "@grpc/grpc-js";
import { describe, expect, test } from "vitest";
import { commandFiles } from "../../../scripts/command-reference.ts";
import {
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
} from "../../../src/api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../../src/api/rpc-errors.ts";
import { ETCD_VERSION } from "../../../src/api/versions.ts";
import { inCompatMode } from "../../../src/cli/own-program.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { FakeServer } from "./fake-server.ts";
import { type Outcome, runCtl, runOther, runOwn } from "./run-ctl.ts";

const root = join(import.meta.dirname, "../../..");
const bin = join(root, "bin");

function run(file: string, ...words: string[]): Promise<Outcome> {
  return runOther([process.execPath, file], words);
}

describe("the name decides which program runs", () => {
  test("etcdctl is the client", async () => {
    const outcome = await run(join(bin, "etcdctl"), "version");
    expect(outcome).toEqual({
      code: 0,
      stdout: `etcdctl version: ${ETCD_VERSION}\nAPI version: 3.7\n`,
      stderr: "",
    });
  });

  test("etcdx ctl is the client too", async () => {
    const outcome = await run(join(bin, "etcdx"), "ctl", "get");
    expect(outcome.code).toBe(128);
    expect(outcome.stderr).toMatch(/^Error: get command needs one argument/);
  });

  test("a link to etcdx runs the program that the link is named after", async () => {
    const link = join(tempDir(), "etcdctl");
    symlinkSync(join(bin, "etcdx"), link);
    const outcome = await run(link, "version");
    expect(outcome.stdout).toMatch(/^etcdctl version: /);
  });

  test("a link of an unknown name to etcdctl is still etcdctl", async () => {
    const link = join(tempDir(), "mine");
    symlinkSync(join(bin, "etcdctl"), link);
    const outcome = await run(link, "version");
    expect(outcome.stdout).toMatch(/^etcdctl version: /);
  });

  test("etcdx alone shows what there is", async () => {
    const outcome = await run(join(bin, "etcdx"));
    expect(outcome.code).toBe(0);
    expect(outcome.stdout).toContain("USAGE\n  $ etcdx [COMMAND]");
    for (const words of [["-h"], ["--help"], ["help"]]) {
      expect((await run(join(bin, "etcdx"), ...words)).stdout).toBe(outcome.stdout);
    }
    const help = await run(join(bin, "etcdx"), "help", "ctl", "get");
    expect(help).toEqual(await run(join(bin, "etcdx"), "ctl", "get", "--help"));
  });

  test.each([
    ["ctl", "KEY-VALUE COMMANDS\n  ctl changes "],
    ["ctl get", "--limit=<int>"],
    ["ctl:get", "$ etcdx ctl get"],
    ["ctl member", "\n  ctl member add "],
    ["ctl options", "--dial-timeout=<duration>"],
    ["util snapshot restore", "--data-dir=<string>"],
    ["server", "--rejoin"],
    ["server grpc-proxy start", "--listen-addr=<string>"],
    ["dev", "--port=<int>"],
    ["top", "$ etcdx top"],
  ])("oclif renders the help of etcdx %s", async (line, part) => {
    const { code, stdout, stderr } = await run(join(bin, "etcdx"), ...line.split(" "), "--help");
    expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
    expect(stdout).toMatch(/^.+\n\nUSAGE\n {2}\$ etcdx /);
    expect(stdout).toContain(part);
  });

  test.each([
    ["serve", ["observe", "server"]],
    ["versoin", ["version"]],
    ["put", ["ctl put"]],
    ["completion", ["ctl completion", "util completion"]],
    ["status", ["etcdx top --once", "etcdx ctl endpoint status"]],
    ["nonsense", []],
  ])("etcdx %s says what may have been meant", async (word, meant) => {
    const outcome = await run(join(bin, "etcdx"), word, "a", "b");
    const list = meant.map((name) => `\t${name}\n`).join("");
    const hint = meant.length === 0 ? "" : `\nDid you mean this?\n${list}\n`;
    expect(outcome).toEqual({
      code: 1,
      stdout: "",
      stderr: `Error: unknown command "${word}" for "etcdx"\n${hint}Run 'etcdx --help' for usage.\n`,
    });
  });

  test.each([
    ["ctl backup", "etcdx ctl snapshot save"],
    ["ctl snapshot list", "etcdx util snapshot list"],
  ])("etcdx %s names %s", async (typed, meant) => {
    const { code, stderr } = await run(join(bin, "etcdx"), ...typed.split(" "));
    expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringContaining(`\t${meant}\n`) });
  });

  test("the server's help begins with examples and the common flags, and ends with the manual", async () => {
    const { stdout } = await run(join(bin, "etcdx"), "server", "--help");
    const headings = stdout.match(/^[A-Z][A-Z ]+$/gm) ?? [];
    expect(headings.slice(0, 4)).toEqual(["USAGE", "DESCRIPTION", "EXAMPLES", "COMMON FLAGS"]);
    expect(/COMMON FLAGS\n(.*?)\n\n/s.exec(stdout)?.[1]?.match(/^ +--/gm)).toHaveLength(10);
    expect(stdout).toMatch(/\nMANUAL\n {2}\/.*\/docs\/README\.md\n$/);
  });

  test("etcdx completes its topics, and what they have under this name", async () => {
    const complete = async (...words: string[]): Promise<string> =>
      (await run(join(bin, "etcdx"), "__completeNoDesc", ...words)).stdout;
    expect(await complete("")).toMatch(
      /^backup\nchanges\nctl\ndev\ndoctor\ninit\nobserve\nrestore\nserver\ntop\nundo\nutil\n:4\n$/,
    );
    expect(await complete("ctl", "hi")).toBe("history\n:4\n");
    expect(await complete("ctl", "get", "--snap")).toBe("--snapshot\n:4\n");
    expect(await complete("util", "wal", "du")).toBe("dump\n:4\n");
    expect((await run(join(bin, "etcdctl"), "__complete", "hi")).stdout).toBe(":4\n");
  });

  test("an unknown word after etcdx is an error", async () => {
    const outcome = await run(join(bin, "etcdx"), "nosuch");
    expect(outcome.code).not.toBe(0);
    expect(outcome.stderr).toContain("nosuch");
  });
});

describe("a Node that is too old", () => {
  const pretend = 'Object.defineProperty(process.versions, "node", { value: "26.14.0" });';

  test("ends in one line of error if there is no newer one", async () => {
    const folder = tempDir();
    cpSync(bin, join(folder, "bin"), { recursive: true });
    writeFileSync(join(folder, "old.cjs"), pretend);
    const words = ["--require", join(folder, "old.cjs"), join(folder, "bin/etcdx"), "version"];
    const outcome = await runOther([process.execPath], words);
    expect(outcome).toEqual({
      code: 1,
      stdout: "",
      stderr: "etcdx needs Node 26.15 or newer; this is Node 26.14.0\n",
    });
  });

  test("names the commands of a checkout, which have their own", async () => {
    const old = join(tempDir(), "old.cjs");
    writeFileSync(old, pretend);
    const words = ["--require", old, join(bin, "portable/etcdctl.js"), "version"];
    const { code, stderr } = await runOther([process.execPath], words);
    expect([code, stderr]).toEqual([1, expect.stringContaining(`The commands in ${bin} use`)]);
  });

  test("can parse the file that it starts with", () => {
    const code = readFileSync(join(bin, "etcdx"), "utf8").replace(/^\s*\/\/.*$/gm, "");
    expect(code).not.toMatch(/=>|\b(?:const|let|async|await|class|import)\b|`|\?\.|\?\?|\.\.\./);
  });
});

test("a server that npm has installed keeps a descriptor that an argument names", async () => {
  const config = join(tempDir(), "config.yml");
  writeFileSync(config, "name: inherited\n");
  const shell = ["/bin/sh", "-c", 'exec "$@" 3<"$0"', config, process.execPath];
  const check = [join(bin, "portable/etcd.js"), "--check-config", "--config-file=/dev/fd/3"];
  expect((await runOther(shell, check)).stdout).toContain("inherited");
});

test("the shell makes way for the program: what ends one ends the other", async () => {
  const folder = tempDir();
  writeFileSync(join(folder, "node"), "#!/bin/sh\nexit 9\n", { mode: 0o755 });
  symlinkSync(join(bin, "etcdctl"), join(folder, "link"));
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = server.address();
  const endpoint = typeof address === "object" ? `127.0.0.1:${address?.port}` : "";
  const PATH = [folder, process.env["PATH"]].join(delimiter);
  const words = ["--endpoints", endpoint, "get", "a"];
  const child = spawn(join(folder, "link"), words, { env: { PATH }, stdio: "ignore" });
  const [socket] = await once(server, "connection");
  socket.on("error", () => {}).resume();
  const closed = once(socket, "close");
  child.kill("SIGKILL");
  await closed;
  server.close();
});

test("--version names the release and the commit", async () => {
  const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  const commit = existsSync(join(root, ".git")) ? "[0-9a-f]{8,}(-dirty)?" : "unknown";
  const own = await run(join(bin, "etcdx"), "--version");
  expect(own.stdout).toMatch(new RegExp(`^etcdx/${version} .* commit/${commit}\\n$`));
  const server = await run(join(bin, "etcdx"), "server", "--version");
  expect(server.stdout).toMatch(
    new RegExp(`^etcdx Version: ${version}\\n.*Commit: ${commit}`, "s"),
  );
});

test.each(["--version", "--help"])("%s works for a user ID without an account", (flag) => {
  const preload = join(tempDir(), "no-account.cjs");
  writeFileSync(preload, `require("node:os").userInfo = () => { throw new Error("ENOENT"); };`);
  const words = ["--require", preload, join(bin, "etcdx"), flag];
  const outcome = spawnSync(process.execPath, words, { env: { HOME: "/" }, encoding: "utf8" });
  expect(outcome).toMatchObject({ status: 0, stdout: expect.stringContaining("etcdx/") });
});

test("the manifest and the command reference describe the commands that there are", () => {
  const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  for (const [path, text] of Object.entries(commandFiles(version))) {
    expect(readFileSync(join(root, path), "utf8"), path).toBe(text);
  }
});

const noHostPort = 'URL address does not have the form "host:port": http://h';
test.each([
  ["add", 128, "member name not provided"],
  ["add n http://h:1", 128, "too many arguments, did you mean --peer-urls=http://h:1"],
  ["add n", 128, "member peer urls not provided"],
  ["add n --peer-urls=http://h", 1, noHostPort],
  ["update 1 --peer-urls=http://h", 1, noHostPort],
  ["remove", 128, "member ID is not provided"],
  ["replace 1", 128, "member replace command needs 2 arguments: member ID and new member name"],
  [
    "promote n2",
    128,
    'bad member ID arg (strconv.ParseUint: parsing "n2": invalid syntax), expecting ID in Hex',
  ],
])("member %s asks nobody", async (words, code, reason) => {
  const program = words.startsWith("replace") ? ctlProgram : inCompatMode(ctlProgram);
  const outcome = await runOwn(program, ["member", ...words.split(" ")]);
  expect(outcome).toEqual({ code, stdout: "", stderr: `Error: ${reason}\n` });
});

test("a replacement that goes on tells again how to start the new member", async () => {
  const server = await FakeServer.start();
  const voter = { ID: 1n, name: "n1", peerURLs: ["http://h:1"], clientURLs: [server.endpoint] };
  const added = { ID: 9n, peerURLs: ["http://h:2"], isLearner: true };
  server.answer(ClusterService.memberList, { members: [voter, added] });
  server.answer(MaintenanceService.status, {});
  server.answer(LeaseService.leaseTimeToLive, { TTL: -1 });
  const { code, message: details } = rpcErrors.learnerNotReady;
  server.answer(ClusterService.memberPromote, { code, details });
  const words = ["member", "replace", "5", "n4", "--peer-urls=http://h:2", "--wait=1ms"];
  const outcome = await runCtl(["--endpoints", server.endpoint, ...words]);
  server.stop();
  expect(outcome.code).toBe(1);
  expect(outcome.stdout).toContain('ETCD_INITIAL_CLUSTER="n1=http://h:1,n4=http://h:2"');
  expect(outcome.stderr).toContain("run the same command again to continue");
});

test("an election that waits for a connection ends with an interrupt", async () => {
  const listener = createServer().listen(0, "127.0.0.1");
  await once(listener, "listening");
  const address = listener.address();
  const port = typeof address === "object" ? address?.port : undefined;
  const words = ["elect", "e", "v", "--endpoints", `127.0.0.1:${port}`];
  const child = spawn(process.execPath, [join(bin, "etcdctl"), ...words], { stdio: "ignore" });
  await once(listener, "connection");
  child.kill("SIGINT");
  expect(await once(child, "exit")).toEqual([null, "SIGINT"]);
  listener.close();
});

describe("streams that do not work", () => {
  /** Runs the program with files as its input and output; returns its exit code and errors. */
  function runWith(stdin: string, stdout: string, ...words: string[]): unknown[] {
    const files = [openSync(stdin, "r"), openSync(stdout, "w")];
    const { status, stderr } = spawnSync(process.execPath, [join(bin, "etcdctl"), ...words], {
      stdio: [...files, "pipe"],
      encoding: "utf8",
    });
    for (const file of files) closeSync(file);
    return [status, stderr];
  }

  test.runIf(orLeftOut(existsSync("/dev/full"), "there is no /dev/full"))(
    "an output without room is an error",
    () => {
      const text = "Error: write /dev/stdout: no space left on device\n";
      expect(runWith("/dev/null", "/dev/full", "version")).toEqual([6, text]);
    },
  );

  test("an input that is a directory is no value, and no transaction", () => {
    const usage = "put command needs 1 argument and input from stdin or 2 arguments";
    expect(runWith("/", "/dev/null", "put", "a")).toEqual([128, `Error: ${usage}\n`]);
    const text = "Error: read /dev/stdin: is a directory\n";
    expect(runWith("/", "/dev/null", "txn")).toEqual([3, text]);
  });
});

describe("TLS", () => {
  /** Creates a self-signed certificate for 127.0.0.1. */
  function certificate(folder: string): { readonly cert: string; readonly key: string } {
    const [cert, key] = [join(folder, "cert.pem"), join(folder, "key.pem")];
    const words = ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1"];
    words.push("-nodes", "-keyout", key, "-out", cert, "-days", "2", "-subj", "/CN=etcdx");
    words.push("-addext", "subjectAltName=IP:127.0.0.1");
    execFileSync("openssl", words, { stdio: "ignore" });
    return { cert, key };
  }

  async function start(files: {
    readonly cert: string;
    readonly key: string;
  }): Promise<FakeServer> {
    const [cert, key] = [readFileSync(files.cert), readFileSync(files.key)];
    const pair = { private_key: key, cert_chain: cert };
    const server = await FakeServer.start(grpc.ServerCredentials.createSsl(cert, [pair], true));
    server.answer(KVService.put, {});
    return server;
  }

  test("with authority and client certificate a call goes through", async () => {
    const files = certificate(tempDir());
    const server = await start(files);
    const flags = ["--cacert", files.cert, "--cert", files.cert, "--key", files.key];
    const outcome = await runCtl(["put", "a", "b", "--endpoints", server.endpoint, ...flags]);
    server.stop();
    expect(outcome).toEqual({ code: 0, stdout: "OK\n", stderr: "" });
  });

  test("a server that no known authority vouches for is not talked to", async () => {
    const files = certificate(tempDir());
    const server = await start(files);
    const flags = ["--cert", files.cert, "--key", files.key, "--command-timeout", "3s"];
    const endpoint = `https://${server.endpoint}`;
    const outcome = await runCtl(["put", "a", "b", "--endpoints", endpoint, ...flags]);
    server.stop();
    expect(outcome.code).toBe(1);
    expect(outcome.stderr).toBe(
      "Error: context deadline exceeded\nthe server's certificate is signed by an unknown CA: set --cacert to that CA\n",
    );
    expect(server.take()).toEqual([]);
  });

  test.each(["endpoint status", "endpoint status --cluster", "defrag"])(
    "%s names that cause too",
    async (line) => {
      const server = await start(certificate(tempDir()));
      const flags = ["--endpoints", `https://${server.endpoint}`, "--command-timeout", "3s"];
      const outcome = await runCtl([...line.split(" "), ...flags]);
      server.stop();
      expect(outcome).toMatchObject({ code: 1, stdout: "" });
      expect(outcome.stderr).toMatch(/^[\d.:]+: .*certificate signed by unknown authority/);
    },
  );

  test("unless the check is switched off", async () => {
    const files = certificate(tempDir());
    const server = await start(files);
    const flags = ["--insecure-skip-tls-verify", "--cert", files.cert, "--key", files.key];
    const outcome = await runCtl(["put", "a", "b", "--endpoints", server.endpoint, ...flags]);
    server.stop();
    expect(outcome.stdout).toBe("OK\n");
  });
});

test("a shell is offered the flags of server and dev", () => {
  const offered = (...words: readonly string[]): string => {
    const program = join(import.meta.dirname, "../../../bin/etcdx");
    const line = [program, "__completeNoDesc", ...words];
    return spawnSync(process.execPath, line, { encoding: "utf8" }).stdout;
  };
  expect(offered("server", "--name", "a", "--data")).toBe("--data-dir\n:4\n");
  expect(offered("dev", "--")).toBe("--port\n--sample\n:4\n");
});
