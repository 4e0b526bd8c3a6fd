// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { Row } from "../row.ts";
import { colouredJson, colouredYaml } from "./value-text.ts";

/** Each coloured part with the first letter of its colour. */
function told(spans: Row): string {
  return spans.map(({ text, color }) => (color ? `<${color[0]} ${text}>` : text)).join("");
}

test.each([
  ['  "a\\": 1": "x, 2",', '  <c "a\\": 1">: <g "x, 2">,'],
  ['"id": 12345678901234567890', '"id">: <m 12345678901234567890>'],
  ["[ -1.5e3, null, {} ]", "[ <m -1.5e3>, <m null>, {} ]"],
])("JSON: %s", (line, expected) => {
  expect(told(colouredJson(line))).toContain(expected);
});

test.each([
  ["kind: Pod", "<c kind>: <g Pod>"],
  ["  - name: web", "  - <c name>: <g web>"],
  ["  replicas: 3", "  <c replicas>: <m 3>"],
  ["  app.kubernetes.io/name: {}", "  <c app.kubernetes.io/name>: {}"],
  ["data: |", "<c data>: |"],
  ["  - --port=80", "  - <g --port=80>"],
  ["spec:", "<c spec>:"],
  ["", ""],
])("YAML: %s", (line, expected) => {
  expect(told(colouredYaml(line))).toBe(expected);
});
