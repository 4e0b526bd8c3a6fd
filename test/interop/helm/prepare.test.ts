// SPDX-License-Identifier: Apache-2.0
// @module-tag kubernetes
//
// Pod 0's init container, which fails before and after each write to the API.

import { spawnSync } from "node:child_process";
import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { prepareVolume } from "../../../src/statefulset/prepare.ts";
import { runCtl } from "../../integration/commands/run-ctl.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { ownProgram } from "../../support/harness/service-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

function emptyPod(failsAt: number) {
  const volume = tempDir();
  const state = { version: "0", size: 1, created: undefined as string | undefined };
  let steps = 0;
  const step = (): void => {
    if (++steps === failsAt) throw new Error("connection lost");
  };
  const release = {
    settings: async () => ({ ...state, record: { name: "", version: state.version } }),
    volumes: async () => 1,
    write: async ({ version }: { version: string }, data: object) => {
      step();
      expect(version).toBe(state.version);
      Object.assign(state, data, { version: `${version}+` });
      step();
      return { name: "", version: state.version };
    },
  };
  const restore = [...ownProgram("etcdx"), "util", "snapshot", "restore"];
  const prepare = (snapshot = "", passwordFile = "") =>
    prepareVolume({
      release,
      ordinal: 0,
      name: "etcd-0",
      peerUrl: "http://127.0.0.1:1",
      dataDir: join(volume, "data"),
      backupDir: "",
      bucket: "",
      snapshot,
      passwordFile,
      restoreCommand: snapshot === "" ? [] : [...restore, snapshot],
      log: () => {},
    });
  return { volume, state, prepare };
}

test.each([1, 2, 3, 4])("after a failure at step %i, one cluster is created", async (failsAt) => {
  const { volume, state, prepare } = emptyPod(failsAt);
  await expect(prepare()).rejects.toThrow("connection lost");
  expect(readdirSync(volume)).not.toContain("data");
  const recorded = state.created;
  await prepare();
  expect(readdirSync(volume)).toEqual(["data"]);
  expect(state.created).toEqual(recorded ?? expect.any(String));

  rmSync(join(volume, "data"), { recursive: true });
  await prepare();
  expect(readdirSync(volume)).toEqual([]);
});

test("a snapshot that is copied only in part creates no cluster", async () => {
  const { volume, state, prepare } = emptyPod(0);
  const snapshot = join(tempDir(), "part.db");
  writeFileSync(snapshot, new Uint8Array(4096));
  await expect(prepare(snapshot)).rejects.toThrow();
  expect([state.created, readdirSync(volume)]).toEqual([undefined, []]);
});

test("a snapshot in which root has another password creates no cluster", async () => {
  const dir = tempDir();
  const [snapshot, passwordFile] = [join(dir, "backup.db"), join(dir, "password")];
  const server = await ServerProcess.start(etcdxCommand());
  onTestFinished(() => server.dispose());
  for (const words of [
    ["user", "add", "root:old"],
    ["auth", "enable"],
    ["--user=root:old", "snapshot", "save", snapshot],
  ]) {
    expect(await runCtl([`--endpoints=${server.endpoint}`, ...words])).toMatchObject({ code: 0 });
  }
  const { volume, state, prepare } = emptyPod(0);
  writeFileSync(passwordFile, "new");
  await expect(prepare(snapshot, passwordFile)).rejects.toThrow("that root has in the snapshot");
  expect(state.created).toBeUndefined();
  writeFileSync(passwordFile, "old\r\n");
  await prepare(snapshot, passwordFile);
  expect(readdirSync(volume)).toEqual(["data"]);
});

test.each([
  ["prepare --statefulset=a --name=a-0", "--data-dir is required"],
  ["prepare --statefulset=a --name=a --data-dir=d --peer-urls=http://a", "not the name of a"],
  ["pre-stop", "--metrics-urls is required"],
  ["control --statefulset=a --peer-urls=a:2380", '--peer-urls: "a:2380" is not an HTTP URL'],
  ["control --statefulset=a --peer-urls=http://127.0.0.1:1", "this command runs in a pod"],
])("statefulset %s is rejected", (line, text) => {
  const [program = "", ...words] = [
    ...ownProgram("etcdx"),
    "util",
    "statefulset",
    ...line.split(" "),
  ];
  const outcome = spawnSync(program, words, { env: {}, encoding: "utf8" });
  expect(outcome).toMatchObject({ status: 128, stderr: expect.stringContaining(text) });
});
