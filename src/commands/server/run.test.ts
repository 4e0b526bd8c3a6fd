// SPDX-License-Identifier: Apache-2.0

import { EventEmitter } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { ETCD_VERSION, ETCDX_VERSION } from "../../api/versions.ts";
import type { SignalTarget, StopSignal } from "../../platform/signals.ts";
import { type RunServerDependencies, runServer, type ServerIo, type StartServer } from "./run.ts";

class FakeProcess extends EventEmitter implements SignalTarget {
  readonly pid = 7;
  readonly killedBy: StopSignal[] = [];
  kill(_pid: number, signal: StopSignal): void {
    this.killedBy.push(signal);
  }
  readonly exitCodes: number[] = [];
  exit(code: number): void {
    this.exitCodes.push(code);
  }
}

function capture(environment: ServerIo["environment"] = {}, programName = "etcd") {
  const written = { stdout: "", stderr: "" };
  const io: ServerIo = {
    environment,
    programName,
    stdout: { write: (text) => (written.stdout += text) },
    stderr: { write: (text) => (written.stderr += text) },
  };
  return { io, written };
}

const neverStarted: StartServer = async () => {
  throw new Error("must not be started");
};

const reconfigure = (): void => {};

function parts(start: StartServer, signals = new FakeProcess()): RunServerDependencies {
  return { start, signals, hasTerminal: () => true };
}

const never = new Promise<never>(() => {});

function messages(text: string): string[] {
  return text
    .trim()
    .split("\n")
    .map((line) => String(JSON.parse(line).msg));
}

test("a signal stops the server gracefully and then ends the process by that signal", async () => {
  const signals = new FakeProcess();
  const calls: string[] = [];
  const { io, written } = capture();
  const start: StartServer = async (config) => {
    calls.push(`start ${config.name}`);
    queueMicrotask(() => setImmediate(() => signals.emit("SIGTERM")));
    return {
      stop: async () => void calls.push("stop"),
      failed: never,
      removed: never,
      reconfigure,
    };
  };
  expect(await runServer(["--name", "m1"], io, parts(start, signals))).toBe(0);
  expect(calls).toEqual(["start m1", "stop"]);
  expect(signals.killedBy).toEqual(["SIGTERM"]);
  expect(messages(written.stderr).at(-1)).toBe("received signal; shutting down");
  expect(signals.listenerCount("SIGTERM")).toBe(0);
});

test("a person at a terminal gets the address and a command, and warnings about defaults only if other machines can connect", async () => {
  const runAt = async (programName: string, words: readonly string[] = []): Promise<string> => {
    const signals = new FakeProcess();
    const { io, written } = capture({}, programName);
    const start: StartServer = async (_, logger) => {
      logger.log("info", "a.ts", "nobody has asked");
      logger.log("warn", "a.ts", "simple token is not cryptographically signed");
      logger.log("warn", "a.ts", "slow", { disk: "sda\x1b[2J" });
      setImmediate(() => signals.emit("SIGTERM"));
      return { stop: async () => {}, failed: never, removed: never, reconfigure };
    };
    await runServer(words, { ...io, stderr: { ...io.stderr, isTTY: true } }, parts(start, signals));
    return written.stderr;
  };
  const lines = (await runAt("etcdx")).trimEnd().split("\n");
  expect(lines.join()).not.toContain("nobody has asked");
  expect(lines).toEqual([
    "Warning: slow (disk: sda\\x1b[2J)",
    `etcdx ${ETCDX_VERSION}, compatible with etcd ${ETCD_VERSION}`,
    expect.stringMatching(/^data in \/.*default\.etcd$/),
    expect.stringMatching(/^ready in \d+\.\d s on http:\/\/localhost:2379$/),
    "",
    "In another terminal, try:",
    "  etcdx ctl --endpoints=http://localhost:2379 put greeting hello",
  ]);
  const exposed = await runAt("etcdx", ["--listen-peer-urls=http://10.0.0.1:2380"]);
  expect(exposed).toMatch(/single port.*default name.*simple token/s);
  expect(exposed).not.toContain("try:");
  expect(await runAt("etcd")).toMatch(/^\{.*"msg":"nobody has asked"/s);
  expect(await runAt("etcdx", ["--log-level=info"])).toMatch(/^\{.*"msg":"nobody has asked"/s);
});

test.each([
  [
    "creating peer listener failed",
    "cannot listen on http://localhost:2380: address already in use",
  ],
  ["bootstrap failed", "data directory default.etcd/member is in use by process 7"],
])("on a terminal, the error of %j is printed once", async (message, error) => {
  const { io, written } = capture({}, "etcdx");
  const start: StartServer = async (_, logger) => {
    logger.log("error", "a.ts", message, { error });
    throw new Error(error);
  };
  const onTerminal = { ...io, stderr: { ...io.stderr, isTTY: true } };
  expect(await runServer([], onTerminal, parts(start, new FakeProcess()))).toBe(1);
  expect(written.stderr).toBe(`Error: ${error}\n`);
});

test("a second signal does not wait for the graceful stop", async () => {
  const signals = new FakeProcess();
  let stopping: () => void = () => {};
  const stopCalled = new Promise<void>((resolve) => {
    stopping = resolve;
  });
  let finishStop: () => void = () => {};
  const start: StartServer = async () => {
    setImmediate(() => signals.emit("SIGINT"));
    const stop = () => {
      stopping();
      return new Promise<void>((resolve) => {
        finishStop = resolve;
      });
    };
    return { stop, failed: never, removed: never, reconfigure };
  };
  const ended = runServer([], capture().io, parts(start, signals));
  await stopCalled;
  expect(signals.killedBy).toEqual([]);
  signals.emit("SIGINT");
  expect(signals.killedBy).toEqual(["SIGINT"]);
  finishStop();
  await ended;
});

test("a server that fails while running ends with code 1 and says why", async () => {
  const { io, written } = capture();
  const start: StartServer = async () => ({
    stop: async () => {},
    failed: Promise.resolve(new Error("disk gone")),
    removed: never,
    reconfigure,
  });
  expect(await runServer([], io, parts(start))).toBe(1);
  const last = JSON.parse(written.stderr.trim().split("\n").at(-1) ?? "");
  expect(last).toMatchObject({ level: "fatal", msg: "server failed", error: "disk gone" });
});

test("an error that nobody handles ends the process, with its cause in the last line", async () => {
  const signals = new FakeProcess();
  const { io, written } = capture();
  const start: StartServer = async () => {
    const error = new Error("no such address", { cause: new Error("EIO") });
    signals.emit("uncaughtException", error);
    return { stop: async () => {}, failed: never, removed: Promise.resolve(), reconfigure };
  };
  await runServer([], io, parts(start, signals));
  const lines = written.stderr.trim().split("\n");
  const last = lines.map((line) => JSON.parse(line)).find(({ level }) => level === "fatal");
  expect(last).toMatchObject({ error: "no such address", cause: "EIO" });
  expect(last.stacktrace).toContain("run.test.ts");
  expect(signals.exitCodes).toEqual([1]);
  expect(signals.listenerCount("uncaughtException")).toBe(0);
});

test("a member that was removed from its cluster ends with code 0", async () => {
  const { io, written } = capture();
  const removed = Promise.resolve();
  const start: StartServer = async () => ({
    stop: async () => {},
    failed: never,
    removed,
    reconfigure,
  });
  expect(await runServer([], io, parts(start))).toBe(0);
  expect(messages(written.stderr).at(-1)).toContain("permanently removed from the cluster");
});

test("a server that does not come up ends with code 1 and etcd's words", async () => {
  const { io, written } = capture();
  expect(await runServer([], io, parts(neverStarted))).toBe(1);
  const last = JSON.parse(written.stderr.trim().split("\n").at(-1) ?? "");
  expect(last).toMatchObject({ level: "fatal", msg: "discovery failed" });
});

test("the configured log file gets the lines, standard error only what came before", async () => {
  const path = join(tempDir(), "etcd.log");
  const { io, written } = capture({ ETCD_LOG_OUTPUTS: path, ETCD_NONSENSE: "1" });
  expect(await runServer([], io, parts(neverStarted))).toBe(1);
  expect(messages(written.stderr)).toEqual([
    "recognized and used environment variable",
    "unrecognized environment variable",
  ]);
  expect(messages(readFileSync(path, "utf8"))).toContain("Running: ");
});

test("a log file that cannot be opened is refused as etcd refuses it", async () => {
  const path = join(tempDir(), "missing", "etcd.log");
  const { io, written } = capture();
  expect(await runServer(["--log-outputs", path], io, parts(neverStarted))).toBe(1);
  const last = JSON.parse(written.stderr.trim().split("\n").at(-1) ?? "");
  expect(last.msg).toBe("failed to verify flags");
  expect(last.error).toBe(`open sink "${path}": open ${path}: no such file or directory`);
});

test("the configuration file is read from the disk", async () => {
  const path = join(tempDir(), "etcd.yaml");
  writeFileSync(path, "name: from-file\n");
  let name = "";
  const start: StartServer = async (config) => {
    name = config.name;
    throw new Error("enough");
  };
  await runServer(["--config-file", path], capture().io, parts(start));
  expect(name).toBe("from-file");
});

test("--version goes to standard output and starts nothing", async () => {
  const { io, written } = capture({}, "etcd");
  expect(await runServer(["--version"], io, parts(neverStarted))).toBe(0);
  expect(written.stdout).toMatch(
    new RegExp(`^etcd Version: ${ETCD_VERSION}\nGit SHA: .+\nGo Version: .+\nGo OS/Arch: `),
  );
  const own = capture({}, "etcdx");
  await runServer(["--version"], own.io, parts(neverStarted));
  expect(own.written.stdout).toMatch(
    new RegExp(`^etcdx Version: .+\nCompatible with etcd: ${ETCD_VERSION}\n`),
  );
});

test.each([
  ["etcd", "  etcd [flags]\n"],
  ["etcdx", "Run 'etcdx server --help' for all flags.\n"],
])("called as %s, a refusal names that", async (programName, line) => {
  const { io, written } = capture({}, programName);
  expect(await runServer(["--nosuch"], io, parts(neverStarted))).toBe(2);
  expect(written.stderr).toContain(line);
});

test.each([
  [true, 0],
  [false, 1],
])("with a terminal (%j) SIGHUP has %i listeners: it ends the server", async (terminal, count) => {
  const signals = new FakeProcess();
  const start: StartServer = async () => {
    setImmediate(() => {
      expect(signals.listenerCount("SIGHUP")).toBe(count);
      signals.emit("SIGTERM");
    });
    return { stop: async () => {}, failed: never, removed: never, reconfigure };
  };
  const { io } = capture();
  expect(await runServer([], io, { start, signals, hasTerminal: () => terminal })).toBe(0);
  expect(signals.listenerCount("SIGHUP")).toBe(0);
});
