// SPDX-License-Identifier: Apache-2.0

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { FrameNames } from "./profile-frames.ts";

function frame(functionName: string, url: string, columnNumber = 0) {
  return { functionName, url, scriptId: "1", lineNumber: 0, columnNumber };
}

test("functions of a bundle are named and located by their sources", async () => {
  const directory = mkdtempSync(join(tmpdir(), "frames-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const sources = ["../src/peer.ts", "../src/loop.ts"];
  // Column 0 is line 1 of the first source, column 5 is line 3 of the second.
  const map = { version: 3, sources, names: [], mappings: "AAAA,KCEA" };
  writeFileSync(join(directory, "chunk.js.map"), JSON.stringify(map));
  const url = pathToFileURL(join(directory, "chunk.js")).href;
  const frames = [frame("send", url), frame("send", url, 5), frame("", url, 5)];
  const names = await FrameNames.load([...frames, frame("write", "node:net")]);
  expect(frames.map((each) => names.of(each, undefined))).toEqual([
    { name: "peer.send", file: "src/peer.ts", line: 1 },
    { name: "loop.send", file: "src/loop.ts", line: 3 },
    { name: "loop.func3", file: "src/loop.ts", line: 3 },
  ]);
  expect(names.of(frame("write", "node:net"), undefined).name).toBe("node:net.write");
});

test("a native call of lmdb does not get the name of another addon's function", async () => {
  const names = await FrameNames.load([]);
  const lmdb = frame("get", "file:///opt/node_modules/etcdx/node_modules/lmdb/read.js");
  expect(names.of(frame("VerifyTask", ""), lmdb).name).toBe("lmdb (native)");
  expect(names.of(frame("writev", ""), frame("write", "node:net")).name).toBe("writev");
});
