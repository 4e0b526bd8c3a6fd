// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// `backups/` has what each release writes outside a data directory. See `add-backups.sh`.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Program } from "../../../src/cli/command.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { readBundle } from "../../../src/doctor/bundle.ts";
import { diagnose } from "../../../src/doctor/diagnosis/index.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runOwn } from "../commands/run-ctl.ts";
import { releasesIn, unpacked } from "./fixtures.ts";

const releases = releasesIn("backups");
const without = (...early: string[]) => releases.filter((release) => !early.includes(release));
const withArchive = without("0.1.0-3");
const withDoctor = without("0.1.0-3", "0.2.0", "0.3.0");

async function output(program: Program, ...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await runOwn(program, words);
  expect(code, stderr).toBe(0);
  return stdout;
}

async function restored(from: string, ...flags: string[]): Promise<unknown> {
  const file = join(tempDir(), "restored.db");
  const target = ["--output", file, "--bump-revision=0"];
  await output(utilProgram, "snapshot", "restore", "--from", from, ...target, ...flags);
  const read = await output(ctlProgram, "get", "--prefix", "", "--snapshot", file, "-w", "json");
  return JSON.parse(read).kvs;
}

/** The release's own responses for a directory, in the order of their revisions. */
function expectedOf(directory: string, name: string): { revision: number; kvs: unknown }[] {
  return readdirSync(join(directory, "expected"))
    .filter((file) => file.startsWith(`${name}-`))
    .map((file) => JSON.parse(readFileSync(join(directory, "expected", file), "utf8")))
    .map(({ header, kvs }) => ({ revision: header.revision, kvs }))
    .sort((a, b) => a.revision - b.revision);
}

test("the backup of 0.1.0-3, which has no record and no archive, is restored whole", async () => {
  const directory = unpacked("backups", "0.1.0-3");
  expect(await restored(join(directory, "plain"), "--to=latest")).toEqual(
    expectedOf(directory, "plain")[0]?.kvs,
  );
});

test.each(withArchive.flatMap((release) => ["plain", "encrypted"].map((name) => [name, release])))(
  "the %s backup and archive of %s restore each recorded revision",
  async (name, release) => {
    const directory = unpacked("backups", release);
    const from = join(directory, name);
    const identity = name === "encrypted" ? ["--identity", join(directory, "key")] : [];
    const expected = expectedOf(directory, name);
    expect(expected).toHaveLength(3);
    for (const { revision, kvs } of expected) {
      expect(await restored(from, `--to=${revision}`, ...identity)).toEqual(kvs);
    }
    expect(await restored(from, "--to=latest", ...identity)).toEqual(expected.at(-1)?.kvs);
  },
);

test.each(withArchive)("both timelines of a wiped member of %s are restored", async (release) => {
  const directory = unpacked("backups", release);
  const from = join(directory, "wiped");
  const listed: { timeline: string }[] = JSON.parse(
    await output(utilProgram, "snapshot", "list", from, "-w", "json"),
  );
  const states: unknown[] = [];
  for (const timeline of new Set(listed.map((backup) => backup.timeline))) {
    states.push(await restored(from, "--to=latest", `--timeline=${timeline}`));
  }
  expect(states).toEqual(["wiped", "plain"].map((name) => expectedOf(directory, name).at(-1)?.kvs));
});

test.each(withArchive)("a search finds the records of the audit log of %s", async (release) => {
  const file = join(unpacked("backups", release), "audit.log");
  const words = ["audit", "search", file, "--key=archived/2", "-w", "json"];
  const { code, stdout } = await runOwn(utilProgram, words);
  const found = stdout.trimEnd().split("\n");
  // The member was killed once.
  expect([code, found.pop()]).toEqual([7, expect.stringContaining("did not close its log")]);
  const stored = readFileSync(file, "utf8").split("\n");
  const expected = stored.filter((line) => line.includes('"archived/2"'));
  expect(expected).toHaveLength(2);
  const parsed = (lines: string[]) => lines.map((line) => JSON.parse(line));
  expect(parsed(found)).toEqual(parsed(expected));
});

test.each(withDoctor)("the bundle of %s opens whole, and shows its alarm", async (release) => {
  const file = join(unpacked("backups", release), "bundle.json");
  const facts = await readBundle(file);
  expect(facts).toMatchObject(JSON.parse(readFileSync(file, "utf8")));
  expect(diagnose(facts).findings).toContainEqual(
    expect.objectContaining({ check: "alarms", evidence: expect.stringContaining("NOSPACE") }),
  );
});
