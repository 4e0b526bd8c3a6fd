// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { runServer } from "../../../src/commands/server/run.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const MIB = 1024 * 1024;

/** Runs a server that logs `count` lines and then fails; returns its standard error. */
async function logMuch(flags: readonly string[], count: number, size: number): Promise<string> {
  let written = "";
  const stderr = { write: (text: string) => (written += text) };
  const io = { environment: {}, programName: "etcd", stdout: stderr, stderr };
  await runServer(flags, io, {
    start: async (_, logger) => {
      for (let line = 0; line < count; line++) {
        logger.log("error", "a.ts", `line ${line}`, { text: "x".repeat(size) });
      }
      throw new Error("enough");
    },
  });
  return written;
}

test("--log-format, --log-level and --log-outputs: what is written, and where to", async () => {
  const text = await logMuch(["--log-format=console", "--log-level=error"], 1, 1);
  expect(text.split("\n").slice(0, -1)).toEqual([
    expect.stringMatching(/^\S+\terror\ta\.ts\tline 0\t\{"text": "x"\}$/),
    expect.stringMatching(/\tfatal\t/),
  ]);
  const path = join(tempDir(), "etcd.log");
  expect(await logMuch([`--log-outputs=${path}`], 1, 1)).toBe("");
  expect(readFileSync(path, "utf8")).toContain('"msg":"line 0"');
});

test("--enable-log-rotation and --log-rotation-config-json put a full file aside", async () => {
  const folder = tempDir();
  const flags = [`--log-outputs=${join(folder, "etcd.log")}`];
  await logMuch([...flags, '--log-rotation-config-json={"maxsize": 1}'], 3, MIB / 2);
  expect(readdirSync(folder)).toEqual(["etcd.log"]);
  await logMuch([...flags, "--enable-log-rotation"], 1, 1);
  expect(readdirSync(folder), "100 MiB fit by default").toEqual(["etcd.log"]);
  await logMuch(
    [...flags, "--enable-log-rotation", '--log-rotation-config-json={"maxsize": 1}'],
    1,
    1,
  );
  expect(readdirSync(folder).length).toBe(2);
});

test("--logger takes zap alone", async () => {
  expect(await logMuch(["--logger=other"], 1, 1)).toContain('unknown logger option \\"other\\"');
});
