// SPDX-License-Identifier: Apache-2.0
//
// Pod 0's init container, which fails before and after each write to the API.

import { spawnSync } from "node:child_process";
import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { prepareVolume } from "../../../src/statefulset/index.ts";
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
    settings: async () => ({ ...state }),
    volumes: async () => 1,
    write: async (version: string, data: object) => {
      step();
      expect(version).toBe(state.version);
      Object.assign(state, data, { version: `${version}+` });
      step();
      return state.version;
    },
  };
  const prepare = (snapshot = "") =>
    prepareVolume({
      ...{ release, name: "etcd-0", peerUrl: "http://127.0.0.1:1", dataDir: join(volume, "data") },
      ...{ backupDir: "", snapshot, passwordFile: "", bumpRevision: 1000, log: () => {} },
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

test.each([
  ["prepare --statefulset=a --name=a-0", "--data-dir is required"],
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
