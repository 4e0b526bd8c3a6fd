// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import {
  archiveSegmentName,
  listArchive,
  snapshotMarkerDirectory,
} from "../../../src/recovery/files/index.ts";
import { SINGLE_LEASES_MAX } from "../../../src/recovery/undo/expired-leases.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { archivedMember } from "../backups/archived-member.ts";
import { runOwn } from "../commands/run-ctl.ts";

test("an undo that leaves keys deleted names a command that brings them back, and changes no other", async () => {
  const member = await archivedMember();
  const ctl = (line: string) => member.ctl(...line.split(" "));
  const lease = (await ctl("lease grant 600")).stdout.split(" ")[1];
  await ctl(`put /a/expired old --lease=${lease}`);
  let to = 0;
  for (const name of [1, 2, 3, 4, 5]) to = await member.etcd.put(`/a/${name}`, "old");
  const changes = [
    "del /a/1",
    "put /a/2 marked",
    "del /a/2",
    "del /a/3",
    "del /a/4",
    "put /a/4 new",
    "put /a/5 new",
  ];
  for (const line of [...changes, "put /a/6 new", `lease revoke ${lease}`]) await ctl(line);

  const first = await ctl(`undo --prefix /a/ --to ${to} --yes`);
  expect([first.code, first.stderr]).toEqual([7, expect.stringContaining("not bring back 2 keys")]);
  const some = await ctl(`undo --prefix /a/ --to ${to} --deleted --until ${to + 3} --yes`);
  expect(some.stdout).toContain(
    `/a/2 (changed at revision ${to + 2}, deleted at revision ${to + 3})`,
  );
  expect(await member.values("/a/")).toBe("/a/1=old /a/2=old /a/4=new /a/5=new /a/6=new");
  const rest = await ctl(`${/run: etcdx ctl (.*)/.exec(first.stderr)?.[1]} --yes`);
  expect([rest.code, rest.stderr]).toEqual([0, ""]);
  expect(await member.values("/a/")).toBe("/a/1=old /a/2=old /a/3=old /a/4=new /a/5=new /a/6=new");
});

test("an undo looks up many leases with one list, and misses no key", async () => {
  const member = await archivedMember();
  const ctl = (line: string) => member.ctl(...line.split(" "));
  const leases = [];
  for (let at = 0; at < SINGLE_LEASES_MAX + 3; at++) {
    const lease = await member.etcd.lease(600);
    await member.etcd.put(`/a/key${at}`, "", { lease });
    leases.push(lease);
  }
  const to = await member.etcd.put("/a/mistake", "");
  await ctl("del /a/mistake");
  for (const lease of leases.slice(0, SINGLE_LEASES_MAX)) await lease.release();
  await ctl("del --prefix /a/key");
  const undo = `undo --prefix /a/ --to ${to}`;
  expect((await ctl(`${undo} --dry-run`)).stderr).toMatch(/not bring back 3 keys that/);
  const lookups = { grpc_method: "LeaseTimeToLive" };
  expect(await readMetric(member.clientUrl, "grpc_server_started_total", lookups)).toBe(0);
  expect((await ctl(`${undo} --deleted --yes`)).stdout).toContain("4 restored");
  expect(await ctl(`${undo} --dry-run`)).toMatchObject({ code: 0, stderr: "" });
});

test("a restore warns of a duration for several members, and refuses without a snapshot that a member has received", async () => {
  const { directory, etcd, archived } = await archivedMember();
  await archived(await etcd.put("k", "v"));
  const warnings = async (...flags: readonly string[]) => {
    const words = ["snapshot", "restore", `--from=${directory}`, `--data-dir=${tempDir()}`];
    return (
      (await runOwn(utilProgram, [...words, ...flags])).stderr.match(/^(Warning|Error).*/gm) ?? []
    );
  };
  const several = "--initial-cluster=default=http://localhost:2380,b=http://localhost:2381";
  expect([await warnings("--at=0s"), await warnings("--to=latest", several)]).toEqual([[], []]);
  for (const flag of ["--to", "--at"])
    expect((await warnings(`${flag}=0s`, several))[0]).toMatch(
      new RegExp(`^Warning: .*members with ${flag} 2.*Z$`),
    );

  const [segment = expect.unreachable()] = listArchive(new NodeDisk(), join(directory, "archive"));
  const name = archiveSegmentName({ ...segment, firstIndex: 91, lastIndex: 90, revision: 80 });
  mkdirSync(snapshotMarkerDirectory(directory));
  writeFileSync(join(snapshotMarkerDirectory(directory), name), "");
  expect(await warnings("--to=latest")).toEqual([
    expect.stringMatching(/^Error: .* lack the writes up to revision 80/),
  ]);
});
