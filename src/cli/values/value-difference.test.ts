// SPDX-License-Identifier: Apache-2.0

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
