// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import fs, { cpSync, existsSync, mkdirSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { orLeftOut } from "../../test/support/harness/left-out.ts";
import { tempDir } from "../../test/support/harness/temp-dir.ts";
import { lockMemberDirectory } from "./data-directory-lock.ts";
import { FileLock, findLockHolder, LockHeldError } from "./file-lock.ts";
import { findForeignLock } from "./foreign-lock.ts";

const MODULE = new URL("./file-lock.ts", import.meta.url).href;

/** A child that runs `code` and is killed at the end of the test at the latest. */
function child(command: string, args: readonly string[]): ChildProcess {
  const started = spawn(command, args, { stdio: ["pipe", "pipe", "inherit"] });
  onTestFinished(() => {
    started.kill("SIGKILL");
  });
  return started;
}

function exited(process: ChildProcess): Promise<void> {
  return new Promise((resolve) => {
    if (process.exitCode !== null || process.signalCode !== null) resolve();
    else process.once("exit", () => resolve());
  });
}

function firstLine(process: ChildProcess): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = "";
    process.stdout?.setEncoding("utf8").on("data", (chunk: string) => {
      text += chunk;
      if (text.includes("\n")) resolve(text.slice(0, text.indexOf("\n")));
    });
    process.once("exit", (code) => reject(new Error(`the child ended with ${code}: ${text}`)));
  });
}

/** Takes the lock in another process and returns "held", or the error's text. */
function lockInChild(directory: string, prefix: readonly string[] = []): ChildProcess {
  const code = `
    const { FileLock } = await import(${JSON.stringify(MODULE)});
    try {
      globalThis.lock = await FileLock.acquire(${JSON.stringify(directory)});
      console.log("held");
    } catch (error) {
      console.log(error.message);
    }
    process.stdin.resume();`;
  const words = [...prefix, process.execPath, "--input-type=module", "--eval", code];
  return child(words[0] ?? "", words.slice(1));
}

describe("the lock on a directory", () => {
  test("keeps a second process out and names directory, holder and fix", async () => {
    const directory = tempDir();
    const holder = lockInChild(directory);
    expect(await firstLine(holder)).toBe("held");
    const attempt = FileLock.acquire(directory);
    await expect(attempt).rejects.toThrow(LockHeldError);
    await expect(attempt).rejects.toThrow(
      `data directory ${directory} is in use by process ${holder.pid}; stop that process`,
    );
  });

  test("keeps the same process out, too", async () => {
    const directory = tempDir();
    const lock = await FileLock.acquire(directory);
    await expect(FileLock.acquire(directory)).rejects.toThrow(`process ${process.pid}`);
    await lock.release();
  });

  test("is free again, without a trace, after a release", async () => {
    const directory = tempDir();
    for (let round = 0; round < 3; round++) {
      const lock = await FileLock.acquire(directory);
      expect(readdirSync(directory)).toHaveLength(1);
      await lock.release();
      expect(readdirSync(directory)).toEqual([]);
    }
  });

  test("of a killed process does not block the next", async () => {
    const directory = tempDir();
    const holder = lockInChild(directory);
    expect(await firstLine(holder)).toBe("held");
    holder.kill("SIGKILL");
    await exited(holder);
    expect(await findLockHolder(directory)).toBeUndefined();
    const lock = await FileLock.acquire(directory);
    await lock.release();
    expect(readdirSync(directory)).toEqual(["lock"]);
  });

  test("that a member leaves keeps its files, for a start on a full disk", async () => {
    const directory = tempDir();
    const lock = await FileLock.acquire(directory);
    await lock.leave();
    const files = statSync(`${directory}/lock/lock.mdb`, { bigint: true });
    expect(files.blocks * 512n).toBeGreaterThanOrEqual(files.size);
    await (await FileLock.acquire(directory)).leave();
    expect(statSync(`${directory}/lock/lock.mdb`).ino).toBe(Number(files.ino));
    expect(await findLockHolder(directory)).toBeUndefined();
  });

  test("is made of regular files; a copy of them is free, a corrupted one is replaced", async () => {
    const directory = tempDir();
    const copy = `${tempDir()}/copy`;
    const holder = lockInChild(directory);
    expect(await firstLine(holder)).toBe("held");
    const entries = readdirSync(directory, { recursive: true, withFileTypes: true });
    expect(entries.filter((entry) => !entry.isFile() && !entry.isDirectory())).toEqual([]);
    cpSync(directory, copy, { recursive: true });
    expect(await findLockHolder(copy)).toBeUndefined();
    await (await FileLock.acquire(copy)).release();
    cpSync(directory, copy, { recursive: true });
    writeFileSync(`${copy}/lock/data.mdb`, Buffer.alloc(8192, 7));
    await (await FileLock.acquire(copy)).release();
    expect(await findLockHolder(directory)).toBe(`process ${holder.pid}`);
  });

  const container = ["unshare", "--map-root-user", "--pid", "--kill-child", "--mount-proc"];
  const hasContainers = spawnSync(container[0] ?? "", [...container.slice(1), "true"]).status === 0;
  test.runIf(orLeftOut(hasContainers, "there are no namespaces for processes"))(
    "is seen from another container, even if both processes have the same number",
    async () => {
      const directory = tempDir();
      expect(await firstLine(lockInChild(directory, container))).toBe("held");
      const second = await firstLine(lockInChild(directory, container));
      expect(second).toMatch("in use by a process of another container");
      await expect(FileLock.acquire(directory)).rejects.toThrow("in use by process 1;");
    },
  );

  test("holds against a process that is stopped and cannot answer", async () => {
    const directory = tempDir();
    const holder = lockInChild(directory);
    expect(await firstLine(holder)).toBe("held");
    holder.kill("SIGSTOP");
    await expect(FileLock.acquire(directory)).rejects.toThrow(`in use by process ${holder.pid};`);
  });

  test("goes to exactly one of many that want it at once", async () => {
    const directory = tempDir();
    for (let round = 0; round < 5; round++) {
      const attempts = Array.from({ length: 8 }, () => FileLock.acquire(directory));
      const results = await Promise.allSettled(attempts);
      const won = results.flatMap((result) =>
        result.status === "fulfilled" ? [result.value] : [],
      );
      expect(won).toHaveLength(1);
      for (const lock of won) await lock.release();
    }
  });
});

const hasLocks = existsSync("/proc/locks") && existsSync("/usr/bin/flock");
describe.runIf(orLeftOut(hasLocks, "there is no /proc/locks or no flock"))(
  "a lock that another program holds on a file",
  () => {
    test("is found, with its holder, and keeps the member from starting", async () => {
      const memberDirectory = tempDir();
      const walDirectory = `${memberDirectory}/wal`;
      mkdirSync(walDirectory);
      const path = `${walDirectory}/0000000000000000-0000000000000000.wal`;
      writeFileSync(path, "");
      expect(findForeignLock([path])).toBeUndefined();
      const holder = child("/usr/bin/flock", ["--no-fork", path, "sh", "-c", "echo ready; read x"]);
      await firstLine(holder);
      expect(findForeignLock([`${memberDirectory}/other`, path])).toEqual({
        path,
        holder: expect.stringMatching(/^process \d+ \(.+\)$/),
      });
      const attempt = lockMemberDirectory({ memberDirectory, walDirectory });
      await expect(attempt).rejects.toThrow(`which holds a lock on ${path}`);
      holder.kill("SIGKILL");
      await exited(holder);
      const lock = await lockMemberDirectory({ memberDirectory, walDirectory });
      await lock.release();
    });
  },
);

test.each([
  ["NFS", 0x6969, expect.stringContaining("a member on another machine could use it")],
  ["ext4", 0xef53, undefined],
])(
  "on %s, the lock excludes processes, and warns only of other machines",
  async (_, type, warning) => {
    const directory = tempDir();
    const stats = Object.assign(fs.statfsSync(directory), { type });
    const statfs = vi.spyOn(fs, "statfsSync").mockReturnValue(stats);
    onTestFinished(() => statfs.mockRestore());
    const lock = await FileLock.acquire(directory);
    onTestFinished(() => lock.release());
    expect(lock.warning).toEqual(warning);
    await expect(FileLock.acquire(directory)).rejects.toThrow(LockHeldError);
  },
);
