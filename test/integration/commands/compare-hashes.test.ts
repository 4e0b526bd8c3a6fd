// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Two single members stand in for those of a cluster: the test decides which writes each one has.

import { expect, test } from "vitest";
import { inCompatMode, ownProgram } from "../../../src/cli/own-program.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { connected } from "../backups/archived-member.ts";
import { runCtl, runOwn } from "./run-ctl.ts";

async function twoMembers() {
  const [one, other] = [await connected(), await connected()];
  for (const { etcd } of [one, other]) await etcd.put("k", "same");
  const words = ["endpoint", "hashkv", `--endpoints=${one.clientUrl},${other.clientUrl}`];
  const compare = async (...more: string[]) => {
    const outcome = await runOwn(ownProgram(ctlProgram, "etcdx ctl"), [...words, ...more]);
    const rows = outcome.stdout
      .trim()
      .split("\n")
      .map((line) => line.split(", "));
    return {
      ...outcome,
      hashes: new Set(rows.map((row) => row[1])).size,
      revisions: rows.map((row) => row[2]),
    };
  };
  return { one, other, words, compare };
}

test("a member that is ahead is compared at the revision of the other", async () => {
  const { one, compare } = await twoMembers();
  expect(await compare()).toMatchObject({ code: 0, hashes: 1, revisions: ["2", "2"] });
  await one.etcd.put("k", "later");
  expect(await compare()).toMatchObject({ code: 0, hashes: 1, revisions: ["2", "2"] });
});

test("different values fail, except at an earlier --rev, and under the name etcdctl", async () => {
  const { one, other, words, compare } = await twoMembers();
  await Promise.all([one.etcd.put("k", "right"), other.etcd.put("k", "wrong")]);
  const stderr = expect.stringContaining("have different data");
  expect(await compare()).toMatchObject({ code: 1, hashes: 2, stderr });
  expect(await compare("--rev=2")).toMatchObject({ code: 0, hashes: 1 });
  expect((await runOwn(inCompatMode(ctlProgram), words)).code).toBe(0);
});

test("a member that has applied as many entries, but lacks a write, fails", async () => {
  const { one, other, compare } = await twoMembers();
  await Promise.all([one.etcd.put("k", "later"), other.etcd.delete("absent")]);
  expect(await compare()).toMatchObject({ code: 1, hashes: 1 });
});

test("different compactions are reported as no comparison", async () => {
  const { one, other, compare } = await twoMembers();
  for (const { etcd } of [one, other]) for (const value of "ab") await etcd.put("k", value);
  await runCtl(["compaction", "--physical", "3", `--endpoints=${one.clientUrl}`]);
  expect(await compare()).toMatchObject({
    code: 7,
    stderr: expect.stringContaining("different compactions"),
  });
});

test("an endpoint without a hash fails, and the others are printed", async () => {
  const { compare } = await twoMembers();
  const stderr = expect.stringContaining("Failed to get the hash of endpoint 127.0.0.1:1 ");
  const found = await compare("--endpoints=127.0.0.1:1", "--command-timeout=2s");
  expect(found).toMatchObject({ code: 1, revisions: ["2", "2"], stderr });
});
