// SPDX-License-Identifier: Apache-2.0
//
// `changes` and `undo --change` for other keys than Kubernetes'.

import { expect, test } from "vitest";
import { ownProgram } from "../../../src/cli/own-program.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runOwn } from "../golden/run-ctl.ts";
import { archivedMember, connected } from "./archived-member.ts";

/** The words of a command, with a context that has these settings. */
async function contextOf(...flags: readonly string[]) {
  const environment = { ETCDX_CONFIG_DIR: tempDir() };
  const ctl = (line: string) =>
    runOwn(ownProgram(ctlProgram, "etcdx ctl"), line.split(" "), { environment });
  await ctl(["context add prod", ...flags].join(" "));
  await ctl("context use prod");
  return ctl;
}

test("a change is listed, reverted and taken back, and a later write stays", async () => {
  const { clientUrl, etcd, values } = await connected();
  const ctl = await contextOf(`--endpoints=${clientUrl}`);
  for (const key of ["a", "b", "c"]) await etcd.put(`/app/${key}`, "old");
  await ctl("del --prefix /app/");
  await etcd.put("/app/c", "new");
  expect((await ctl("changes")).stdout).toMatch(/^5 .* \/app\/ +deleted 3 keys$/m);
  expect((await ctl("changes 5")).stdout).toContain("deleted  /app/b\n    - old\n");
  expect((await ctl("undo --change 5-6 --yes")).code).toBe(1);
  expect((await ctl("undo --change 5")).stderr).toContain("confirm with --yes");

  const undone = await ctl("undo --change 5 --yes");
  expect([undone.code, undone.stderr]).toEqual([
    7,
    expect.stringContaining("/app/c is left as it is"),
  ]);
  expect(await values("/")).toBe("/app/a=old /app/b=old /app/c=new");
  const [, back] = /To take this back: etcdx (.*)/.exec(undone.stdout) ?? [];
  expect((await ctl(`${back} --yes`)).code).toBe(0);
  expect(await values("/")).toBe("/app/c=new");
});

test("a context's backups reach beyond a compaction", async () => {
  const { clientUrl, directory, etcd, values, archived } = await archivedMember();
  const ctl = await contextOf(`--endpoints=${clientUrl}`, `--backups=${directory}`);
  await etcd.put("/app/a", "old");
  await ctl("del /app/a");
  await etcd.put("/cfg/k", "good");
  await etcd.put("/cfg/k", "bad");
  await archived(await etcd.put("/other/k", "v"));
  await ctl("compaction latest");
  expect((await ctl("undo --change 3 --yes --no-backups")).code).toBe(1);
  expect(await ctl("undo --change 3 --yes")).toMatchObject({ code: 0 });
  expect(await ctl("undo /cfg/k")).toMatchObject({ code: 0 });
  expect(await values("/")).toBe("/app/a=old /cfg/k=good /other/k=v");
});

test("the undo of a put is complete, although later revisions have deleted other keys", async () => {
  const { clientUrl, etcd, values } = await connected();
  const ctl = await contextOf(`--endpoints=${clientUrl}`);
  await etcd.put("/v/cfg", "good");
  const good = await etcd.put("/v/job", "1");
  await etcd.put("/v/cfg", "bad");
  await ctl("del /v/job");
  expect(await ctl(`undo --prefix /v/ --to ${good} --yes`)).toMatchObject({ code: 0 });
  expect(await values("/")).toBe("/v/cfg=good");
});
