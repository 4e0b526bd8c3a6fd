// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { execFile, execFileSync } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import {
  archivedMember,
  connected,
  restored,
  timeBetweenWrites,
} from "../backups/archived-member.ts";
import { runCtl } from "../commands/run-ctl.ts";

type Member = Awaited<ReturnType<typeof connected>>;

const run = ({ ctl }: Member, line: string) => ctl(...line.split(" "));

async function write(member: Member, ...lines: readonly string[]): Promise<number> {
  for (const line of lines) expect((await run(member, line)).code).toBe(0);
  return (await member.etcd.client.call(KVService.range, { key: "a" })).header?.revision ?? 0;
}

/** Runs each command that a message suggests, with the words that a shell gives it. */
async function follow(message: string): Promise<void> {
  for (const [, line] of message.matchAll(/run: etcdx ctl (.*)/g)) await outputOf(`${line} --yes`);
}

/** The output of the reading command that a message suggests. */
const listed = (message: string) => outputOf(/use: etcdx ctl (.*)/.exec(message)?.[1] ?? "none");

async function outputOf(line: string): Promise<string> {
  const words = execFileSync("bash", ["-c", `printf '%s\\0' ${line}`], { encoding: "utf8" });
  const { code, stdout, stderr } = await runCtl(words.split("\0").slice(0, -1));
  expect(code, stderr).toBe(0);
  return stdout;
}

test("a namespace comes back alone, and the preview names the cluster-wide objects", async () => {
  const member = await connected();
  const shop = ["example.com/widgets/shop/w", "namespaces/shop", "services/specs/shop/web"];
  const others = ["jobs/billing/shop", "persistentvolumes/data", "example.com/shop/w"];
  const puts = [...shop, ...others].map((name) => `put /registry/${name} v`);
  const to = await write(member, ...puts);
  await write(member, "del --prefix /registry/");
  const { stdout, stderr } = await run(
    member,
    `undo --prefix /registry/ --to ${to} --deleted --namespace shop --yes`,
  );
  expect(await member.values("/registry/")).toBe(
    shop.map((name) => `/registry/${name}=v`).join(" "),
  );
  expect(stdout.match(/^exclude .*|^The selection.*/gm)).toEqual([
    "exclude shop.example.com w (cluster-wide)",
    "exclude PersistentVolume data (cluster-wide)",
    "The selection leaves out 3 changed keys.",
  ]);
  expect(stderr).toBe("");
  const history = await run(
    member,
    `history --prefix /registry/ --since ${to} --until ${to + 1} --namespace shop,billing --exclude */web`,
  );
  expect(history.stdout.match(/(?<=deleted {2}\/registry\/).*/g)).toEqual([
    shop[0],
    others[0],
    shop[1],
  ]);
});

test("the default revision is the first that changed a selected key, and a pattern without effect is named", async () => {
  const member = await connected();
  const to = await write(member, "put /p/a,b good", "put /p/jobs/1 old");
  await write(member, "put /p/jobs/1 new", "put /p/a,b bad");
  const { stdout, stderr } = await run(
    member,
    `undo --prefix /p/ --to ${to} --match /p/a,* --exclude /p/job --yes --force`,
  );
  expect(await member.values("/p/")).toBe("/p/a,b=good /p/jobs/1=new");
  expect(stdout).toContain("The selection leaves out 1 changed key.\n");
  expect(stderr).toMatch(
    /^Overridden by --force: --exclude \/p\/job applies to no changed or existing key; .*\n$/,
  );
});

test("a kept key that the mistake has changed gets a command that reverts only it", async () => {
  const member = await connected();
  const odd = "/p/it's\t*";
  const to = await write(
    member,
    "put /p/web good",
    `put ${odd} good`,
    "put /p/web2 good",
    "put /p/gone good",
  );
  const until = await write(member, "put /p/web bad", `put ${odd} bad`, "put /p/gone bad");
  await write(
    member,
    "put /p/web bad+status",
    `put ${odd} bad+status`,
    "put /p/web2 status",
    "del /p/gone",
  );
  const undo = `undo --prefix /p/ --to ${to} --until ${until}`;
  const { code, stdout, stderr } = await run(member, `${undo} --yes`);
  expect([code, stdout]).toEqual([
    7,
    expect.stringContaining(`keep    /p/web (written at revision ${until + 1})\n`),
  ]);
  expect(stderr.match(/(?<=^Incomplete: ).*?(?=, and is kept)/gm)).toEqual([
    `/p/it's\\t* was changed at revision ${to + 2}`,
    `/p/web was changed at revision ${to + 1}`,
  ]);
  expect(
    (await run(member, `${undo} -w json`)).stdout.match(/(?<="mistake_revision":)\d+/g),
  ).toEqual([`${to + 2}`, `${to + 1}`]);
  await follow(stderr);
  expect(await member.values("/p/")).toBe(`${odd}=good /p/web=good /p/web2=status`);
});

test("--until takes a time, from a member or from the archive, and a tie gives no hint", async () => {
  const member = await archivedMember();
  await write(member, "put /p/a good", "put /p/b good", "put /p/c good");
  const to = await timeBetweenWrites(1000);
  const last = await write(member, "put /p/a bad", "put /p/b bad");
  await member.archived(last);
  const until = await timeBetweenWrites(1000);
  await member.archived(await write(member, "put /p/c later"));
  for (const source of ["", ` --from ${member.directory}`]) {
    const undo = `undo --prefix /p/ --to ${to} --dry-run${source}`;
    const { stdout, stderr } = await run(member, `${undo} --until ${until}`);
    expect(stdout).toMatch(
      /^restore \/p\/a\nrestore \/p\/b\nkeep {4}\/p\/c .*use --until 6 instead/s,
    );
    expect(stderr).toBe("");
    const [doubt = ""] = (await run(member, undo)).stderr.split("\nNothing");
    expect(doubt).not.toContain("largest");
    expect(await listed(doubt)).toMatch(/^5 .*\/p\/a\n6 .*\/p\/b\n7 .*\/p\/c\n/);
  }
});

test("the allocation of an address is written after its Service", async () => {
  const member = await connected();
  const names = Array.from({ length: 20 }, (_, at) => [
    `ipaddresses/10.0.0.${at}`,
    `services/specs/a/${at}`,
  ]);
  const to = await write(member, ...names.flat().map((name) => `put /registry/${name} v`));
  await write(member, "del --prefix /registry/", `undo --prefix /registry/ --to ${to} --yes`);
  const { stdout } = await run(member, "get --prefix /registry/ --keys-only --sort-by CREATE");
  expect(stdout.match(/ipaddresses|services/g)).toEqual(
    ["services", "ipaddresses"].flatMap((type) => Array(20).fill(type)),
  );
});

test.each([
  ["with a bump", []],
  ["with a bump that is marked as compacted", ["--mark-compacted"]],
  ["without a bump", ["--bump-revision=0"]],
])("after a restore %s, only --deleted writes", async (_, flags) => {
  const lost = await archivedMember();
  const base = await write(lost, "put /p/base old");
  const to = await write(lost, "put /p/base new", "put /p/order 1");
  await lost.archived(await write(lost, "put /p/base bad", "put /other 1"));
  await lost.stop();
  const member = await restored("--from", lost.directory, `--to=${base}`, ...flags);
  // The same keys, revisions and versions as in the lost history.
  await write(member, "put /p/base x", "put /p/elsewhere 1", "put /p/base y", "put /other 1");
  const undo = `undo --prefix /p/ --to ${to} --from ${lost.directory} --yes`;
  const timeline = /--timeline (\S+)/.exec((await run(member, undo)).stderr)?.[1];
  let message = "";
  for (const until of ["", " --until latest", ` --until ${to + 1}`]) {
    const { code, stderr } = await run(member, `${undo} --timeline ${timeline}${until}`);
    expect([code, await member.values("/p/")], stderr).toEqual([1, "/p/base=y /p/elsewhere=1"]);
    message = stderr;
  }
  await follow(message);
  expect(await member.values("/p/")).toBe("/p/base=y /p/elsewhere=1 /p/order=1");
  const again = await run(member, `${undo} --timeline ${timeline} --deleted`);
  expect([again.stdout, again.stderr]).toEqual([
    expect.stringContaining("0 to restore"),
    expect.stringMatching(/^Warning: .* brings back only missing keys/),
  ]);
  expect(await listed(again.stderr)).toContain("~ /p/base\n");
});

test("after a restore, --deleted keeps to an --until that is the archive's last revision", async () => {
  const lost = await archivedMember();
  const to = await write(lost, "put /p/a good", "put /p/job 1", "put /lock 1");
  await lost.archived(await write(lost, "del /p/a"));
  await lost.stop();
  const member = await restored("--from", lost.directory, "--to=latest", "--mark-compacted");
  await write(member, "put /lock 2", "del /p/job");
  const undo = `undo --prefix /p/ --to ${to} --until ${to + 1} --deleted --from ${lost.directory} --yes`;
  const timeline = /--timeline (\S+)/.exec((await run(member, undo)).stderr)?.[1];
  const later = undo
    .replace(`--until ${to + 1}`, `--until ${to + 2}`)
    .replace("--yes", "--dry-run");
  const { stderr } = await run(member, `${later} --timeline ${timeline}`);
  expect(stderr).toContain(`to leave them deleted, use --until ${to + 1},`);
  await write(member, `${undo} --timeline ${timeline}`);
  expect(await member.values("/p/")).toBe("/p/a=good");
});

test("an undo changes nothing if the rest of the archive does not fit into a temporary file", async () => {
  const member = await archivedMember();
  const to = await write(member, "put /p/a good");
  const large = Array.from({ length: 96 }, (_, at) => `put /large/${at} ${"v".repeat(1_000_000)}`);
  await member.archived(await write(member, "del /p/a", ...large));
  const [node = "", program = ""] = etcdxCommand().words;
  const undo = `ctl undo --prefix /p/ --to ${to} --from ${member.directory} --endpoints ${member.clientUrl} --yes`;
  const limited = ["--fsize=6000000", node, program, ...undo.split(" ")];
  await expect(promisify(execFile)("prlimit", limited)).rejects.toMatchObject({ code: 1 });
  expect(await member.values("/p/")).toBe("");
});

test.each([
  ["the prefix differs at the target", "put /p/x new", "put /lock 1", 0],
  ["the last put differs", "put /p/x new", "put /lock 2", 4],
])("histories with equal ends differ if %s", async (_, first, last, compacted) => {
  const lost = await archivedMember();
  const to = await write(lost, "put /a 1", "put /p/x lost");
  await lost.archived(await write(lost, "del /p/x", "put /lock 1", "del /lock"));
  await lost.stop();
  const member = await restored("--from", lost.directory, "--to=2", "--bump-revision=0");
  await write(member, first, "del /p/x", last, "del /lock");
  if (compacted > 0) await write(member, `compaction ${compacted}`);
  const undo = `undo --prefix /p/ --to ${to} --from ${lost.directory} --yes`;
  const timeline = /--timeline (\S+)/.exec((await run(member, undo)).stderr)?.[1];
  const { code, stderr } = await run(member, `${undo} --timeline ${timeline}`);
  expect([code, stderr]).toEqual([1, expect.stringContaining("have different histories")]);
  expect(stderr.includes("omit --from")).toBe(compacted === 0);
  expect(await member.values("/p/")).toBe("");
});

test("a selection that matches nothing leaves out every changed key", async () => {
  const member = await connected();
  const to = await write(member, "put /p/a 1");
  await write(member, "put /p/a 2", "put /p/b 1");
  const { stdout } = await run(member, `undo --prefix /p/ --to ${to} --match /p/c`);
  expect(stdout).toContain("The selection leaves out 2 changed keys.");
});

test("a revision that a restore has skipped is no target", async () => {
  const lost = await archivedMember();
  await lost.archived(await write(lost, "put /p/a 1", "put /p/b 1", "put /p/c 1"));
  await lost.stop();
  const member = await restored("--from", lost.directory, "--to=2");
  expect(await run(member, "undo --prefix /p/ --to 4 --deleted --yes")).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("a restore has skipped it"),
  });
});

test.each([
  ["/p/ --match a", "--match needs --prefix"],
  ["--prefix /p/ --to 4 --exclude=", "--exclude is empty"],
  ["--prefix /p/ --to 4 --namespace=", "--namespace is empty"],
  ["--prefix /p/ --to 4 --namespace sh*", "is not the name of a Kubernetes namespace"],
  ["--prefix /p/ --to 5m --until 10m", "--until must be after --to"],
  ["--prefix /p/ --to 4 --until soon", "--until soon is no time"],
])("undo %s is rejected", async (line, text) => {
  const { code, stderr } = await runCtl(["undo", ...line.split(" ")]);
  expect([code, stderr]).toEqual([128, expect.stringContaining(text)]);
});
