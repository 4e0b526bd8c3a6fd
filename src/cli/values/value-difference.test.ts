// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import { parse } from "yaml";
import { storedObject } from "../../../test/integration/top/kubernetes-object.ts";
import { objectLines } from "./object-lines.ts";
import { valueDifference } from "./value-difference.ts";

function changed(before: string | Buffer, after: string | Buffer, view = {}, key = "/a"): string[] {
  const change = { key: Buffer.from(key), before: Buffer.from(before), after: Buffer.from(after) };
  return valueDifference(change, { showsSecrets: false, showsManagedFields: false, ...view }).map(
    ({ mark, text }) => mark + text,
  );
}

test("a change has three lines around it", () => {
  const lines = Array.from({ length: 20 }, (_, at) => String(at));
  expect(changed(lines.join("\n"), lines.with(10, "x").join("\n")).join("|")).toBe(
    "@7 unchanged lines| 7| 8| 9|-10|+x| 11| 12| 13|@6 unchanged lines",
  );
});

test("a long line is shown where it has changed", () => {
  const [before, after] = ["old", "new"].map((word) => "😀".repeat(5000) + word + "z".repeat(5000));
  expect(changed(before ?? "", after ?? "")[1]).toBe(`+…${"😀".repeat(30)}new${"z".repeat(60)}…`);
});

const secret = (password: string) => ({
  kind: "Secret",
  apiVersion: "v1",
  metadata: { name: "db", annotations: { copy: password } },
  data: { password, user: "ann" },
});

test("a Secret shows which data has changed, and only on request how", () => {
  const [before, after] = [storedObject(secret("first")), storedObject(secret("second"))];
  const hidden = changed(before, after);
  expect(hidden).toContain("+  password: (hidden, changed)");
  expect(hidden).toContain("   user: (hidden)");
  expect(hidden.join()).not.toMatch(/first|second|Zmlyc3Q|c2Vjb25k/);
  expect(changed(before, after, { showsSecrets: true })).toContain("+  password: second");
  const asJson = changed(JSON.stringify(secret("first")), JSON.stringify(secret("second")));
  expect(asJson.join()).not.toMatch(/first|second/);
  expect(changed("a", "b", {}, "/registry/secrets/x")).toEqual(["-(hidden)", "+(hidden, changed)"]);
});

test("managedFields are folded until the user asks", () => {
  const [before = "", after = ""] = ["one", "two"].map((manager) =>
    storedObject({ kind: "Pod", apiVersion: "v1", metadata: { managedFields: [{ manager }] } }),
  );
  expect(changed(before, after)).toEqual([expect.stringMatching(/^@only parts that are folded/)]);
  expect(changed(before, after, { showsManagedFields: true })).toContain("+  - manager: two");
  expect(changed(before, before)).toEqual(["@the value is the same"]);
});

test("deeply nested JSON is shown", () => {
  const deep = (item: string) => `${"[".repeat(100_000)}${item}${"]".repeat(100_000)}`;
  expect(changed(deep("1"), deep("2"))).toContain(`+${" ".repeat(80)}2`);
  const object = `{"kind":"A","apiVersion":"v1","a":${deep("1")}}`;
  expect(changed("", object).length).toBeGreaterThan(1);
});

test("the lines of an object keep texts apart from numbers and from structure", () => {
  const texts = [
    "1",
    "true",
    "",
    " a",
    "a: b",
    "- a",
    "a #b",
    '{"a":"b"}',
    "it's",
    "a\nb\n",
    "é",
    "25%",
  ];
  const object = { texts, list: [{ a: [1, [2, 3]], b: {} }, null, []], "a b": { c: false } };
  expect(parse(objectLines(object).join("\n"))).toEqual(object);
});

test("texts are quoted as by kubectl", () => {
  const lines = [
    ...[
      "10.96.0.107",
      "1.14.2",
      "100m",
      "25%",
      "-v",
      "a:b",
      "it's",
      'say "a"',
      "1e",
      "=",
      "yess",
      "6e12345",
    ],
    ...['"1.14"', '"1e3"', '"0x1f"', '"1_000"', '"12:30"', '"yes"', '"on"', '"n"', '""', '"a\\tb"'],
    ...['"2027-01-31T23:59:00Z"', '"2027-01-31"', "'*/5 * * * *'", "'*'", "'a: b'", "'-'"],
    ...[`'{"a":"it''s"}'`, "' a'", "'@daily'", "0 3 * * *"],
  ].map((text) => `- ${text}`);
  const texts = lines.map((line) => parse(line, { schema: "failsafe" })[0]);
  expect(objectLines(texts)).toEqual(lines);
});

test("a Secret hides the fields that are not known to be harmless", () => {
  const odd = (text: string) =>
    JSON.stringify({
      ...secret("a"),
      metadata: { name: "db", note: text },
      Data: { [text]: text },
    });
  const lines = changed(odd("first"), odd("second"));
  expect(lines).toEqual(
    expect.arrayContaining(["+Data: (hidden, changed)", "+  note: (hidden, changed)"]),
  );
  expect(lines.join()).not.toMatch(/first|second/);
});

test("odd values are shown", () => {
  const odd = JSON.stringify({ ...secret("a"), data: { a: { toString: 1 } } });
  expect(changed("", odd, { showsSecrets: true })).toContain("+    toString: 1");
  const long = (end: string) => JSON.stringify({ a: `${'x"'.repeat(5_000_000)}${end}`, b: 1 });
  expect(changed(long("old"), long("new"))[2]).toMatch(/^\+….*new",$/);
});

test("what is shown of a value is not far larger than the value", () => {
  const binary = Buffer.from(Array.from({ length: 1 << 20 }, (_, at) => at % 251));
  const inserted = Buffer.concat([binary.subarray(0, 100), Buffer.of(0), binary.subarray(100)]);
  const lines = changed(binary, inserted);
  expect([lines.length, lines[0]?.slice(0, 15), lines.at(-1)]).toEqual([
    17,
    "-000060  60 61 ",
    "@only a part of this binary value of 1048576, then 1048577 bytes",
  ]);
  const deep = JSON.parse(`${'{"a":'.repeat(1500)}1${"}".repeat(1500)}`);
  expect(objectLines(deep).at(-1)).toBe(`${" ".repeat(128)}a: 1`);
});
