// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { parse } from "yaml";
import { yamlText } from "./yaml-text.ts";

test.each(["\x1b", "\x7f", "\x85", "\x9b", "\u2028", "\u202e", "\ufeff", "\uffff"])(
  "a character that parsers or terminals act on is escaped: case %#",
  (mark) => {
    const data = [{ [`a${mark}`]: `b\\${mark}`, lines: `${mark}${"c".repeat(50)}\n d\n` }];
    const text = yamlText(data);
    expect(text).toMatch(/^[\n -~]*$/);
    expect(parse(text)).toEqual(data);
  },
);

test.each([`${"a".repeat(50)}\u2028\n \nb`, `${"a".repeat(50)}\n \n `, "  \n  \n"])(
  "a line of only spaces is kept: case %#",
  (value) => expect(parse(yamlText({ value }))).toEqual({ value }),
);

test("a key that is too long for one line only with its escapes is kept", () => {
  const data = { ["\u2028".repeat(200)]: "value" };
  expect(parse(yamlText(data))).toEqual(data);
});

test.each(["<<", "=", "a\tb", "\ta\nb", "0o644", "-0X1F", "1e_3"])(
  "text that parsers misread is quoted: %j",
  (text) => {
    const quoted = JSON.stringify(text);
    expect(yamlText({ [text]: text })).toBe(`${quoted}: ${quoted}\n`);
  },
);

test("other text keeps its style", () => {
  expect(yamlText({ key: "é", value: "yes", lines: "a\n\tb\n", id: 2n ** 63n })).toBe(
    'key: é\nvalue: "yes"\nlines: |\n  a\n  \tb\nid: 9223372036854775808\n',
  );
});
