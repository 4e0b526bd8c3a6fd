// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { execFile } from "node:child_process";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { orLeftOut } from "../../support/harness/left-out.ts";
import {
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { blocks, pageProgram } from "./node-page.ts";

const root = join(import.meta.dirname, "../../..");

/** Runs a program in a folder that has the package. */
async function run(text: string) {
  const folder = tempDir();
  mkdirSync(join(folder, "node_modules"));
  symlinkSync(root, join(folder, "node_modules/etcdx"));
  writeFileSync(join(folder, "page.mjs"), text);
  return promisify(execFile)(process.execPath, ["page.mjs"], { cwd: folder });
}

/** Runs all examples of the page, one after the other, on a new member. */
async function runPage(command: ServerCommand | undefined): Promise<void> {
  if (command === undefined) throw new Error("not built: node scripts/build.ts");
  const server = await ServerProcess.start(command, {});
  try {
    const { text, prints } = pageProgram(`127.0.0.1:${server.ports.client}`);
    expect(await run(text)).toEqual({ stdout: prints, stderr: "" });
  } finally {
    await server.dispose();
  }
}

test("the examples for Node do what they say", () => runPage(etcdxCommand()));

const genuine = genuineCommand();
test.runIf(orLeftOut(genuine !== undefined, "genuine etcd is not built"))(
  "they do the same with genuine etcd",
  () => runPage(genuine),
);

test("the README's example runs as it is", async () => {
  const text = `${blocks("README.md", "js")}console.log(name?.text);`;
  expect(await run(text)).toEqual({ stdout: "shop\n", stderr: "" });
});

test("importing the client loads neither the server nor a package", async () => {
  const text = `import { registerHooks } from "node:module";
    const loaded = [];
    registerHooks({ load: (url, context, next) => (loaded.push(url), next(url, context)) });
    await import("etcdx/client");
    console.log(JSON.stringify(loaded));`;
  const loaded: string[] = JSON.parse((await run(text)).stdout);
  const files = loaded.filter((url) => url.startsWith("file:"));
  // The two loaders require their package when it is first used.
  expect(files.map((url) => url.split("/").slice(-2).join("/")).sort()).toEqual([
    "dist/client.js",
    "dist/load-grpc.cjs",
    "dist/node-version.cjs",
  ]);
});
