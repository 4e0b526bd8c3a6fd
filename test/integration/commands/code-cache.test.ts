// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { FakeServer } from "./fake-server.ts";
import { runOther } from "./run-ctl.ts";

const ETCDX = [process.execPath, join(import.meta.dirname, "../../../bin/etcdx")];
let server: FakeServer;

beforeAll(async () => {
  server = await FakeServer.start();
  server.answer(KVService.range, { kvs: [{ key: Buffer.from("k"), value: Buffer.from("v") }] });
});
afterAll(() => server.stop());

async function get(cache: string, ...flags: readonly string[]): Promise<string> {
  const words = ["ctl", "get", "k", "--endpoints", server.endpoint, "--command-timeout=80s"];
  const environment = { ETCDX_CACHE_DIR: cache };
  const { code, stdout, stderr } = await runOther(ETCDX, [...words, ...flags], { environment });
  return `${code} ${stderr}${stdout}`;
}
const ANSWER = "0 k\nv\n";

test("the code of a command is kept, and a damaged or foreign file is replaced", async () => {
  const cache = tempDir();
  const file = join(cache, "get.code");
  expect(await get(cache)).toBe(ANSWER);
  const [good, { ctimeMs }] = [readFileSync(file), statSync(file)];
  // YAML is in another bundle, which cached code must be able to import.
  expect(await get(cache, "-w", "yaml")).toMatch(/^0 .*key: k\n/s);
  expect(statSync(file).ctimeMs).toBe(ctimeMs);
  const damages = [
    Buffer.from(good).fill(0xff, 5000, 50_000),
    good.subarray(0, good.length / 2),
    good.subarray(0, good.indexOf("\n") + 1),
    Buffer.concat([Buffer.from("v0"), good.subarray(2)]),
  ];
  for (const damaged of damages) {
    writeFileSync(file, damaged);
    expect(await get(cache)).toBe(ANSWER);
    expect(readFileSync(file).equals(damaged)).toBe(false);
  }
});

test("a cache that cannot be written changes nothing", async () => {
  const cache = tempDir();
  for (const name of ["get.code", "get.code.part"]) mkdirSync(join(cache, name));
  expect(await get(cache)).toBe(ANSWER);
  rmSync(join(cache, "get.code.part"), { recursive: true });
  expect(await get(cache)).toBe(ANSWER);
  expect(await get("/dev/null/cache")).toBe(ANSWER);
});

test("50 commands that start at once succeed, and leave a bounded cache", async () => {
  const cache = tempDir();
  const answers = await Promise.all(Array.from({ length: 50 }, () => get(cache)));
  expect([...new Set([...answers, await get(cache)])]).toEqual([ANSWER]);
  const files = readdirSync(cache).filter((name) => name.startsWith("get."));
  expect(files.filter((name) => name !== "get.code.part")).toEqual(["get.code"]);
});

test("a killed member starts from its code, also under a memory limit, and replaces a damaged file", async () => {
  const cache = tempDir();
  const file = join(cache, "member.code");
  const start = async (): Promise<number> => {
    const command = {
      ...etcdxCommand(),
      words: ["env", `ETCDX_CACHE_DIR=${cache}`, ...etcdxCommand().words],
    };
    const member = await ServerProcess.start(command, { args: ["--memory-limit=256MiB"] });
    await expect.poll(() => statSync(file).size).toBeGreaterThan(1_000_000);
    await member.dispose();
    return statSync(file).ctimeMs;
  };
  // A member writes the file again whenever V8 rejects it.
  expect(await start()).toBe(await start());
  writeFileSync(file, readFileSync(file).subarray(0, 100_000));
  await start();
});

test("the image's build step puts the code of one start beside the bundle", async () => {
  const root = join(import.meta.dirname, "../../..");
  const [step = ""] =
    /(?<=^RUN )cd (.*\\\n)+.*/m.exec(readFileSync(join(root, "deploy/Dockerfile"), "utf8")) ?? [];
  const installed = tempDir();
  writeFileSync(join(installed, "member.cjs"), "");
  const environment = { PATH: `${join(root, "bin")}:${process.env["PATH"]}`, TMPDIR: tempDir() };
  const script = step.replace("/opt/etcdx", installed);
  const { code, stderr } = await runOther(["/bin/sh"], ["-c", script], { environment });
  expect(code, stderr).toBe(0);
  expect(statSync(join(installed, "member.code")).size).toBeGreaterThan(0);
});
