// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, onTestFinished, test } from "vitest";
import { Permission } from "../../../src/api/gen/authpb.ts";
import type { RangeRequest } from "../../../src/api/gen/etcdserverpb.ts";
import type { KeyValue } from "../../../src/api/gen/mvccpb.ts";
import type { Size } from "../../../src/top/row.ts";
import { furtherScreens } from "../../../src/top/run.ts";
import { Top } from "../../../src/top/top.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import { FakeCluster, HISTORY, keyValue } from "./fake-cluster.ts";
import { wellCluster } from "./sample-cluster.ts";
import { TerminalScreen } from "./terminal-screen.ts";

const usual: Size = { columns: 80, rows: 24 };

const sample = new FakeCluster({
  "/registry/pods/default/web": "k8s\0\n\x09\n\x02v1\x12\x03Pod\x12\x07\n\x05\n\x03web",
  "/registry/secrets/default/token": "s3cret",
  "config/app.json": '{"name":"app","id":12345678901234567890,"list":[1,{"a":null}],"none":{}}',
  "config/binary": "\0\x01\x02\xfa\xfb",
  "config/readme": "one line\nand another,\twith a tab\n",
  "config/path": '["C:\\\\dir\\\\n"]',
  greeting: "hello",
  greetings: "\x1b[31mhello",
});

function show(cluster: FakeCluster, size = usual, allowsChanges = false): TerminalScreen {
  const screens = (changed: () => void) => furtherScreens(cluster.access(changed), HISTORY);
  const round = () => Promise.resolve();
  const top = new Top({ state: wellCluster(), round, screens, allowsChanges });
  const screen = new TerminalScreen(top, size);
  onTestFinished(() => screen.close());
  return screen;
}

/** Types keys and waits for a text, several times. */
async function play(screen: TerminalScreen, steps: readonly (readonly [string, string])[]) {
  let text = "";
  for (const [keys, awaited] of steps) text = await screen.play(keys, awaited);
  return text;
}

test("a value is told in the form that it has, or in another", async () => {
  const screen = show(sample);
  const open = async (name: string) =>
    play(screen, [
      [`2/${name}\r`, `> ${name}`],
      ["\r", " as "],
    ]);
  expect(await open("binary")).toContain("000000  00 01 02 fa fb");
  expect(await play(screen, [["v", "as text"]])).toContain("\\x00\\x01\\x02\\xfa\\xfb");
  expect(await open("readme")).toContain(" and another,    with a tab\n");
  expect(await open("web")).toMatch(/ kind: Pod\n apiVersion: v1\n metadata:\n {3}name: web\n/);
  expect(await open("path")).toContain(' "C:\\\\dir\\\\n"\n');
});

test("a value is copied by the terminal, as it is stored", async () => {
  const screen = show(sample);
  await play(screen, [
    ["2/app.json\r", "> app.json"],
    ["\r", '"none"'],
    ["y", " copied"],
  ]);
  const copied = screen.raw.split("\x1b]52;c;")[1]?.split("\x07")[0] ?? "";
  expect(Buffer.from(copied, "base64").toString()).toContain('{"name":"app","id":1234567890');
});

test("a secret is hidden until somebody asks for it", async () => {
  const screen = show(sample);
  await play(screen, [
    ["2/token\r", "> token"],
    ["\r", "hidden, press x to show it"],
  ]);
  expect(screen.raw).not.toContain("s3cret");
  await play(screen, [["x", "s3cret"]]);
});

test("names stay text, each in its row, whatever they hold", async () => {
  const names = ["\x1b[31m", "\x1b]0;x\x07", "\x1b[2J", "\u009b31m", "\u202e", "a\r\nb", "日本語"];
  const kvs: KeyValue[] = names.map((name) => keyValue(`odd/${name}`, "", 2));
  kvs.push(keyValue(Buffer.concat([Buffer.from("odd/"), Uint8Array.of(0xff, 0x80)]), "", 2));
  const screen = show(new FakeCluster(kvs));
  const before = screen.raw.length;
  const text = await play(screen, [
    ["2", "odd/"],
    ["\r", "日本語"],
  ]);
  const rows = text.split("\n").slice(3, 3 + kvs.length);
  expect(rows.map((line) => line.slice(3).split(" ")[0])).toEqual([
    "\\x1b[2J",
    "\\x1b[31m",
    "\\x1b]0;x\\a",
    "a\\r\\nb",
    "\\u009b31m",
    "\\u202e",
    "日本語",
    "\\xff\\x80",
  ]);
  for (const name of names.slice(0, 5)) expect(screen.raw.slice(before)).not.toContain(name);
});

test("large folders are read as far as they are in sight, and all others are jumped over", async () => {
  const kvs = Array.from({ length: 30_000 }, (_, at) => {
    const number = String(at).padStart(5, "0");
    return keyValue(at < 20_000 ? `many/${number}` : `some/${number.slice(0, 3)}/${number}`, "", 2);
  });
  const cluster = new FakeCluster(kvs);
  const screen = show(cluster);
  await play(screen, [["2", "some/"]]);
  const names = cluster.ranges.filter(({ countOnly }) => !countOnly);
  expect(names.map(({ limit }) => limit)).toEqual([1000, 8, 8]);
  await play(screen, [
    ["\r", "1 of 1,000+"],
    ["G", "20,000 of 20,000"],
  ]);
  await play(screen, [
    ["/29777\r", "> 29777"],
    ["\x1b", "> 297/"],
  ]);
  expect(Math.max(...cluster.ranges.map(({ limit }) => limit))).toBe(10_000);
});

test("names are found one after the other, from the top again after the last", async () => {
  const screen = show(sample);
  await play(screen, [
    ["2/greet\r", "> greeting "],
    ["n", "> greetings "],
    ["n", "> greeting "],
    ["/nothing\r", "no key matches nothing"],
  ]);
});

test("a folder shows the rows that match what is being typed", async () => {
  const screen = show(sample);
  await play(screen, [["2", "greetings"]]);
  const text = await play(screen, [["/gree", "1 of 2"]]);
  expect(text).not.toContain("config/");
  await play(screen, [
    ["tings", "1 of 1"],
    ["\x1b", "> greetings"],
    ["", "4 of 4"],
  ]);
});

test("keys are sorted by name, by their number, by their change, and by their size", async () => {
  const screen = show(sample);
  await play(screen, [
    ["2", "4 keys"],
    ["s", "> config/"],
    ["s", "> greetings"],
    ["s", "> config/"],
    ["s", "> /registry/"],
  ]);
});

/** Folders with this many keys, whose values have this many bytes. */
function folders(sizes: Readonly<Record<string, readonly [number, number]>>): FakeCluster {
  const kvs = Object.entries(sizes).flatMap(([name, [keys, bytes]]) =>
    Array.from({ length: keys }, (_, at) =>
      keyValue(`${name}/${String(at).padStart(4, "0")}`, "v".repeat(bytes), 2),
    ),
  );
  return new FakeCluster(kvs);
}

/** The reads of several values. */
function valueReads(cluster: FakeCluster): RangeRequest[] {
  return cluster.ranges.filter(
    ({ rangeEnd, keysOnly, countOnly }) => rangeEnd.length > 0 && !keysOnly && !countOnly,
  );
}

test("sizes arrive page by page, the cursor stays on its row, and Esc stops", async () => {
  const cluster = folders({ a: [50, 4], b: [60, 94], c: [800, 994] });
  const pages = Array.from({ length: 4 }, () => Promise.withResolvers<void>());
  cluster.beforeValues = () => pages[valueReads(cluster).length - 1]?.promise ?? Promise.resolve();
  const screen = show(cluster);
  await play(screen, [["2", "800 keys"]]);
  expect(valueReads(cluster)).toEqual([]);
  await play(screen, [["sss", "largest first, 0 B read, Esc stops"]]);
  await screen.click("b/");
  await play(screen, [["", "> b/"]]);
  pages[0]?.resolve();
  await play(screen, [["", "500 B"]]);
  pages[1]?.resolve();
  expect(await play(screen, [["", "6.0 kB"]])).toMatch(/ > b\/ .*\n {3}a\/ .*\n {3}c\/ /);
  await play(screen, [["\x1b", "1 of 3, largest first, stopped after"]]);
  pages[3]?.resolve();
  const text = await play(screen, [
    ["ssss", "800 kB"],
    ["j", "> b/"],
  ]);
  expect(text).toMatch(/ {3}c\/ .*\n > b\/ .*\n {3}a\/ /);
  expect(text).toContain("2 of 3, largest first\n");
});

test("known sizes are read again only when the user asks for it", async () => {
  const cluster = folders({ a: [1, 1], "a/b": [2, 1], "a/c": [3, 1] });
  const screen = show(cluster, usual, true);
  await play(screen, [["2sss", "52 B"]]);
  const before = valueReads(cluster).length;
  const text = await play(screen, [
    ["\r", "> c/"],
    ["G", "> 0000"],
    ["d", "Delete a/0000?"],
    ["y", "deleted a/0000"],
  ]);
  expect(text).toMatch(/ {3}c\/ +27 B.*\n {3}b\/ +18 B.*\n > 0000 +7 B/);
  expect(valueReads(cluster)).toHaveLength(before);
  await play(screen, [["r", "3 of 3, largest first\n"]]);
  expect(valueReads(cluster)).toHaveLength(before + 1);
});

test("a user who may not read all keys begins at the permitted ones, and has their sizes", async () => {
  const prefix = { key: Buffer.from("config/"), rangeEnd: Buffer.from("config0") };
  const grants = [prefix, { key: Buffer.from("greeting") }];
  const cluster = new FakeCluster(
    { "config/a": "12", "config/b": "345", greeting: "hello", x: "" },
    {
      username: "alice",
      users: { alice: ["reader"] },
      roles: { reader: grants.map((grant) => Permission.create(grant)) },
    },
  );
  const text = await play(show(cluster), [
    ["2", "greeting"],
    ["sss", "21 B"],
  ]);
  expect(text).toMatch(/ > config\/ +21 B +2 keys *\n {3}greeting +13 B *\n\n/);
});

test("the folder with most keys comes first, however many folders there are", async () => {
  const names = Array.from({ length: 1100 }, (_, at) => `t${at}/k`).concat("zz/1", "zz/2");
  const screen = show(new FakeCluster(names.map((name) => keyValue(name, "", 2))));
  await screen.play("2", "t0/");
  expect(await screen.play("s", "> zz/")).toContain("of 1,101, most keys first");
});

test.runIf(orLeftOut(isThorough, "a folder of 200,000 keys takes seconds"))(
  "a search reaches past the rows that a folder keeps",
  async () => {
    const name = (at: number): string => `k${String(at).padStart(6, "0")}`;
    const screen = show(
      new FakeCluster(Array.from({ length: 200_100 }, (_, at) => keyValue(name(at), "", 2))),
    );
    await screen.play("2", "> k000000");
    await screen.play("/k200090\r", "> k200090");
    await screen.play("s", "most keys first of these");
  },
);
