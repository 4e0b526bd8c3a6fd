// SPDX-License-Identifier: Apache-2.0
// @module-tag store

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { shellWord } from "../../../src/base/shell-word.ts";
import { openLmdbBackend } from "../../../src/core/backend/lmdb/index.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { freezeCommand, mayMount, SmallDisk } from "../../support/harness/small-disk.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

/**
 * Freezes a file system until its input ends. If this process is blocked and cannot end the input, the
 * script unfreezes after a deadline and exits with a code above 128.
 */
function spawnFreeze({ path }: SmallDisk) {
  const line = (flag: "--freeze" | "--unfreeze") =>
    freezeCommand(flag, path).flat().map(shellWord).join(" ");
  const script = `${line("--freeze")} && echo; read -t 30; code=$?; ${line("--unfreeze")}; exit $code`;
  return spawn("bash", ["-c", script]);
}

/** The exit code of `read` at the end of its input. */
const INPUT_ENDED = 1;

/** The name and state of each thread; the state `D` is an uninterruptible wait. */
const threads = (): string[] =>
  readdirSync("/proc/self/task").map((id) => readFileSync(`/proc/self/task/${id}/stat`, "utf8"));

const testOnSmallDisk = test.runIf(orLeftOut(mayMount, "freezing needs root and loop devices"));

testOnSmallDisk("a process can be started while a commit waits for a frozen disk", async () => {
  const disk = await SmallDisk.mount(join(tempDir(), "disk"));
  onTestFinished(() => disk.unmount());
  const backend = await openLmdbBackend(join(disk.path, "store"));
  onTestFinished(() => backend.close());
  const commit = (entry: number) => {
    backend.put("auth", Buffer.from("key"), Buffer.of(entry));
    backend.setConsistentIndex(entry, 1);
    return backend.commit();
  };
  await commit(1);

  const freeze = spawnFreeze(disk);
  const unfrozen = once(freeze, "exit");
  await once(freeze.stdout, "data");
  const committed = commit(2);
  try {
    await expect.poll(threads).toContainEqual(expect.stringContaining("(backend writer) D"));
    execFileSync("true");
  } finally {
    freeze.stdin.end();
    await committed;
  }
  expect(await unfrozen).toEqual([INPUT_ENDED, null]);
});

testOnSmallDisk("a stop that waits for a frozen disk logs that", async () => {
  const disk = await SmallDisk.mount(join(tempDir(), "disk"));
  onTestFinished(() => disk.unmount());
  const options = {
    dataDir: join(disk.path, "data"),
    args: ["--log-level=info", `--wal-dir=${tempDir()}/wal`],
  };
  const server = await ServerProcess.start(etcdxCommand(), options);
  onTestFinished(() => server.dispose());
  const client = new GrpcClient(server.endpoint);
  onTestFinished(() => client.close());

  const freeze = spawnFreeze(disk);
  await once(freeze.stdout, "data");
  try {
    await client.unary(KVService.put, { key: "k" });
    process.kill(server.pid, "SIGTERM");
    await expect.poll(() => server.log).toMatch(/still stopping.*"waiting-for":"the last writes/);
  } finally {
    freeze.stdin.end();
  }
  await server.exited();
  expect(server.log).toContain("closed etcd server");
});

testOnSmallDisk("a disk that is unmounted does not freeze the file system around it", async () => {
  const outer = await SmallDisk.mount(join(tempDir(), "outer"), 64e6);
  onTestFinished(() => outer.unmount());
  const inner = await SmallDisk.mount(join(outer.path, "inner"), 16e6);
  await inner.unmount();
  expect(() => inner.freeze()).toThrow(`${inner.path} is not mounted\n`);
  await expect(inner.standStill(0)).rejects.toThrow(`${inner.path} is not mounted\n`);
  // Freezing fails for a file system that is already frozen.
  outer.freeze();
});
