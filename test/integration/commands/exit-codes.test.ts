// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// Exit code 0 means that a tool did what was asked, at the cluster that was named.

import { once } from "node:events";
import { cpSync, existsSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import {
  constants,
  crc32,
  deflateRawSync,
  deflateSync,
  gzipSync,
  zstdCompressSync,
} from "node:zlib";
import { Encrypter, generateX25519Identity, identityToRecipient } from "age-encryption";
import { describe, expect, onTestFinished, test } from "vitest";
import { ownProgram } from "../../../src/cli/own-program.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import {
  archivedMember,
  connected,
  restored,
  snapshot,
  timeBetweenWrites,
} from "../backups/archived-member.ts";
import { runOwn } from "./run-ctl.ts";

const ETCDX = join(import.meta.dirname, "../../../bin/etcdx");
const ctl = (words: readonly string[], environment = {}) =>
  runOwn(ownProgram(ctlProgram, "etcdx ctl"), words, { environment });

describe("input that would be ignored", () => {
  test.each([
    [["del", "--prefix", ""], "del --from-key ''"],
    [["del", "a", "z"], "add --range"],
    [["compaction"], "or latest"],
    [["del", "a", "--client-config", ""], "--client-config is empty"],
    [["dump", "--snapshot", ""], "--snapshot is empty"],
    [["undo", "--prefix", "/a/", "--to=2", "--until="], "--until is empty"],
    [["undo", "--prefix", "/a/", "--to=2", "--exclude=b/*"], "can match no key under /a/"],
    [["diff", "--since", "10m", "ago"], "write --since 10m without"],
    [["diff", "--since", "\x1b[2J"], "\\x1b[2J is no time"],
    [["defrag", "m1"], "takes no argument"],
    [["put", "k", "hello", "world"], '"world" is one argument too many'],
    [["get", "a", "b", "c"], "too many"],
    [["role", "grant-permission", "r", "read", "a", "b", "c"], "too many"],
    [["role", "revoke-permission", "r", "a", "b", "c"], "too many"],
    [["snapshot", "save", "-"], "standard output"],
    [["get", "a", "--client-config=/dev/zero"], "larger than 8 MiB"],
  ])("%j is a usage error", async (words, text) => {
    const { code, stderr } = await ctl([...words, "--endpoints=127.0.0.1:1"]);
    expect([code, stderr]).toEqual([128, expect.stringContaining(text)]);
  });

  test.each([
    ['del --prefix ""', "del --from-key ''"],
    ["del a z", "add --range"],
    ["put k hello world", "too many"],
  ])("so is %s in a transaction", async (line, text) => {
    const stdin = `\n${line}\n\n\n`;
    const words = ["txn", "--endpoints=127.0.0.1:1"];
    const { code, stderr } = await runOwn(ownProgram(ctlProgram, "etcdx ctl"), words, { stdin });
    expect([code, stderr]).toEqual([128, expect.stringContaining(text)]);
  });
});

describe("lock with a program", () => {
  test("passes its context on, and leaves the variables that etcdctl needs", async () => {
    const { clientUrl } = await connected();
    const [environment, file] = [{ ETCDX_CONFIG_DIR: tempDir() }, join(tempDir(), "seen")];
    await ctl(["context", "add", "staging", `--endpoints=${clientUrl},`], environment);
    const program = ["/bin/sh", "-c", `echo "$ETCDCTL_CONTEXT,$ETCDCTL_ENDPOINTS" >${file}`];
    const seen = async (variables: object) => {
      const words = ["lock", "--context=staging", "a", "--", ...program];
      expect((await ctl(words, { ...environment, ...variables })).code).toBe(0);
      return readFileSync(file, "utf8");
    };
    expect(await seen({})).toMatch(new RegExp(`^staging,${clientUrl},?\n$`));
    expect(await seen({ ETCDCTL_ENDPOINTS: "127.0.0.1:1" })).toBe("staging,127.0.0.1:1\n");
    expect(await seen({ ETCDCTL_ENDPOINTS: clientUrl })).toBe(`,${clientUrl}\n`);
  });

  test("sends its etcdctl to the locked cluster, unless that names another", async () => {
    const [locked, other] = [await connected(), await connected()];
    const environment = { ETCDX_CONFIG_DIR: tempDir(), PATH: process.env["PATH"] ?? "" };
    await ctl(["context", "add", "prod", `--endpoints=${locked.clientUrl}`], environment);
    const put = async (connection: string, ...words: string[]) => {
      const program = [join(ETCDX, "../etcdctl"), "put", ...words];
      return (await ctl(["lock", connection, "a", "--", ...program], environment)).code;
    };
    expect(await put("--context=prod", "k", "context")).toBe(0);
    expect(await locked.values("k")).toBe("k=context");
    expect(await put(`--endpoints=${locked.clientUrl}`, "k", "flag")).toBe(0);
    expect(await put("--context=prod", "k", "named", `--endpoints=${other.clientUrl}`)).toBe(0);
    expect([await locked.values("k"), await other.values("k")]).toEqual(["k=flag", "k=named"]);
  });

  test("gives it the key of this lock, not that of an outer one", async () => {
    const [{ clientUrl }, file] = [await connected(), join(tempDir(), "seen")];
    const program = ["/bin/sh", "-c", `echo "$ETCD_LOCK_KEY" >${file}`];
    const words = ["lock", `--endpoints=${clientUrl}`, "inner", "--", ...program];
    expect((await ctl(words, { ETCD_LOCK_KEY: "outer/1" })).code).toBe(0);
    expect(readFileSync(file, "utf8")).toMatch(/^inner\//);
  });

  test("keeps it from the current context, unless it names that", async () => {
    const [locked, current] = [await connected(), await connected()];
    const environment = { ETCDX_CONFIG_DIR: tempDir(), PATH: process.env["PATH"] ?? "" };
    await ctl(["context", "add", "prod", `--endpoints=${current.clientUrl}`], environment);
    await ctl(["context", "use", "prod"], environment);
    const put = async (at: string, ...words: string[]) => {
      const program = [process.execPath, ETCDX, "ctl", "put", ...words];
      return (await ctl(["lock", `--endpoints=${at}`, "a", "--", ...program], environment)).code;
    };
    expect(await put(locked.clientUrl, "unnamed", "v")).toBe(128);
    expect(await put(locked.clientUrl, "named", "v", "--context=prod")).toBe(0);
    expect(await put(current.clientUrl, "same", "v")).toBe(0);
    const { stdout } = await ctl(["get", "--from-key", "", "--keys-only"], environment);
    expect(stdout).toBe("named\n\nsame\n\n");
  });

  test("terminates it, and the step that it runs, when the lock is lost", async () => {
    const member = await connected();
    const began = join(tempDir(), "began");
    // The step ignores SIGTERM, and its connection shows when it has ended.
    const program = `process.on("SIGTERM", () => {}); net.connect(process.argv[1])`;
    const server = createServer().listen(began);
    onTestFinished(() => void server.close());
    const connection = once(server, "connection");
    const words = ["lock", `--endpoints=${member.clientUrl}`, "--ttl=3", "job", "--"];
    const holder = ctl([
      ...words,
      "/bin/sh",
      "-c",
      '"$@"; true',
      "-",
      process.execPath,
      "-e",
      program,
      began,
    ]);
    const closed = once((await connection)[0].resume(), "close");
    const [, lease = ""] = (await member.ctl("lease", "list")).stdout.split("\n");
    await member.ctl("lease", "revoke", lease);
    expect(await holder).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("was terminated"),
    });
    await closed;
  });
});

describe("undo", () => {
  test("refuses a time that several writes follow, and a pattern for no key", async () => {
    const member = await archivedMember();
    await member.etcd.put("/a/job", "x");
    const to = await member.etcd.put("/a/config", "v1");
    const time = await timeBetweenWrites();
    await member.etcd.put("/a/config", "v2");
    await member.ctl("del", "/a/job");
    await member.archived(to + 2);
    const undo = (...words: string[]) =>
      member.ctl("undo", "--prefix", "/a/", `--from=${member.directory}`, "--yes", ...words);
    expect(await undo(`--to=${time}`)).toMatchObject({
      code: 1,
      stdout: expect.stringContaining("restore /a/config"),
      stderr: expect.stringContaining(`is the mistake, use --to ${to} instead`),
    });
    expect((await undo(`--to=${to + 1}`, "--exclude=/a/jbo")).code).toBe(1);
    expect(await member.values("/a/")).toBe("/a/config=v2");
    expect(await undo(`--to=${to + 1}`, "--exclude=/a/config")).toMatchObject({
      code: 0,
      stderr: "",
    });
    expect(await member.values("/a/")).toBe("/a/config=v2 /a/job=x");
  });

  test("writes what it can, and says in its output which key keeps the mistake", async () => {
    const member = await connected();
    await member.etcd.put("/a/db", "good");
    const to = await member.etcd.put("/a/web", "good");
    for (const [key, value] of [
      ["db", "bad"],
      ["web", "bad"],
      ["web", "bad, ready"],
    ] as const)
      await member.etcd.put(`/a/${key}`, value);
    const words = ["--prefix", "/a/", `--to=${to}`, `--until=${to + 2}`, "--yes", "-w", "json"];
    const { code, stdout } = await member.ctl("undo", ...words);
    expect([code, JSON.parse(stdout.trim().split("\n").at(-1) ?? "")]).toEqual([
      7,
      { incomplete: [expect.stringMatching(/^\/a\/web was changed/)] },
    ]);
    expect(await member.values("/a/db")).toBe("/a/db=good");
  });

  test("waits for the next segment if a compaction has overtaken the archive", async () => {
    const member = await archivedMember("--archive-interval=3s");
    const to = await member.etcd.put("/a/1", "old");
    await member.archived(to);
    await member.ctl("del", "/a/1");
    await member.etcd.put("/b", "");
    await member.ctl("compaction", "latest");
    const words = ["--prefix", "/a/", `--to=${to}`, `--from=${member.directory}`, "--yes"];
    expect(await member.ctl("undo", ...words)).toMatchObject({ code: 0, stderr: "" });
    expect(await member.values("/a/")).toBe("/a/1=old");
  });
});

test("a restore from a directory uses its archive, and refuses if a later segment is unreadable", async () => {
  const member = await archivedMember();
  const first = await member.etcd.put("k", "1");
  await member.archived(first);
  const time = await timeBetweenWrites();
  await member.archived(await member.etcd.put("k", "2"));
  const from = `--from=${member.directory}`;
  expect(await (await restored(from)).values("k")).toBe("k=2");
  expect(await (await restored(from, `--at=${time}`)).values("k")).toBe("k=1");
  const archive = join(member.directory, "archive");
  for (const name of readdirSync(archive).filter((each) => /-3-[0-9a-f]+\.seg$/.test(each)))
    renameSync(join(archive, name), join(archive, `${name}.gz`));
  const dataDir = join(tempDir(), "new");
  const { code, stderr } = await snapshot("restore", from, `--data-dir=${dataDir}`);
  expect([code, existsSync(dataDir)]).toEqual([1, false]);
  expect(stderr).toContain(`use --to ${first}`);
  expect(await (await restored(from, "--force")).values("k")).toBe("k=1");
});

test("a restore refuses a time in a gap of the archive", async () => {
  const member = await archivedMember();
  const first = await member.etcd.put("k", "1");
  await member.archived(first);
  await member.archived(await member.etcd.put("k", "2"));
  const time = await timeBetweenWrites();
  await member.archived(await member.etcd.put("k", "3"));
  const copy = join(tempDir(), "copy");
  cpSync(member.directory, copy, {
    recursive: true,
    filter: (path) => !/-3-[0-9a-f]+\.seg$/.test(path),
  });
  const words = [`--from=${copy}`, `--at=${time}`, `--data-dir=${join(tempDir(), "new")}`];
  const { code, stderr } = await snapshot("restore", ...words);
  expect([code, stderr]).toEqual([1, expect.stringContaining(`revision ${first} `)]);
});

describe("a snapshot file", () => {
  async function saved() {
    const member = await connected();
    await member.etcd.put("/limit", "amount=1000");
    const path = join(tempDir(), "s.db");
    await member.ctl("snapshot", "save", path);
    return { path, bytes: readFileSync(path) };
  }

  test("is verified before its keys are read, and without its hash has exit code 7", async () => {
    const { path, bytes } = await saved();
    bytes.write("9", bytes.indexOf("amount=1000") + "amount=".length);
    writeFileSync(path, bytes);
    expect(await ctl(["dump", `--snapshot=${path}`])).toMatchObject({ code: 1, stdout: "" });
    writeFileSync(path, bytes.subarray(0, -32));
    const { code, stdout } = await snapshot("status", path, "-w", "json");
    expect([code, JSON.parse(stdout).incomplete]).toEqual([
      7,
      [expect.stringContaining("no sha256")],
    ]);
  });

  test("restored for etcd has its lost revisions marked as compacted", async () => {
    const member = await restored((await saved()).path, "--format=go");
    expect((await member.ctl("get", "/limit", "--rev=2")).stderr).toContain("has been compacted");
  });

  test.each([
    ["gzip", gzipSync],
    ["zstd", zstdCompressSync],
    ["zlib", deflateSync],
    ["zstd with a window of 256 MiB", withLongWindow],
    ["zip", zipped],
  ])("is read as %s, also inside encryption", async (_, pack: (bytes: Buffer) => Buffer) => {
    const { path, bytes } = await saved();
    const [identity, keyFile] = [await generateX25519Identity(), join(tempDir(), "key")];
    writeFileSync(keyFile, identity);
    const encrypter = new Encrypter();
    encrypter.addRecipient(await identityToRecipient(identity));
    const key = `--identity=${keyFile}`;
    for (const content of [pack(bytes), await encrypter.encrypt(pack(bytes))]) {
      writeFileSync(path, content);
      expect((await snapshot("status", path, key)).code).toBe(0);
      expect((await ctl(["get", "/limit", `--snapshot=${path}`, key])).stdout).toContain("=1000");
      expect(await (await restored(path, key)).values("/")).toBe("/limit=amount=1000");
    }
    writeFileSync(path, pack(bytes).subarray(0, -30));
    expect((await snapshot("status", path)).stderr).toMatch(/cannot unpack|no sha256/);
    writeFileSync(path, pack(Buffer.alloc(1 << 20)));
    expect((await snapshot("status", path)).stderr).toContain("its content is not a snapshot");
  });

  test("in a zip file must match the checksum of that file", async () => {
    const { path, bytes } = await saved();
    const database = bytes.subarray(0, -32);
    const crc = crc32(database);
    database.write("9", database.indexOf("amount=1000") + "amount=".length);
    writeFileSync(path, zipped(database, crc));
    expect(await ctl(["dump", `--snapshot=${path}`])).toMatchObject({ code: 1, stdout: "" });
  });
});

/** A zip file with one deflated entry, whose name is "s". */
function zipped(content: Buffer, crc = crc32(content)): Buffer {
  const data = deflateRawSync(content);
  const words = (...values: number[]) => Buffer.from(Uint32Array.from(values).buffer);
  const halves = (...values: number[]) => Buffer.from(Uint16Array.from(values).buffer);
  const facts = [halves(20, 0, 8, 0, 0), words(crc, data.length, content.length), halves(2, 0)];
  const name = Buffer.from("/s");
  const local = Buffer.concat([words(0x04034b50), ...facts, name, data]);
  const central = Buffer.concat([
    words(0x02014b50),
    halves(20),
    ...facts,
    halves(0, 0, 0),
    words(0, 0),
    name,
  ]);
  const end = [
    words(0x06054b50),
    halves(0, 0, 1, 1),
    words(central.length, local.length),
    halves(0),
  ];
  return Buffer.concat([local, central, ...end]);
}

/** The compressor would shrink the window to the size of the content. */
function withLongWindow(content: Buffer): Buffer {
  const frame = zstdCompressSync(content, { params: { [constants.ZSTD_c_contentSizeFlag]: 0 } });
  const [windowDescriptorAt, windowLog] = [5, 28];
  frame[windowDescriptorAt] = (windowLog - 10) << 3;
  return frame;
}
