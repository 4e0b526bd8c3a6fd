// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { KVService, PutRequest } from "./client.ts";

test("keys and values may be text, and nothing else is taken for them", () => {
  const bytes = KVService.put.request.encode({ key: "greeting", value: "grüß dich", lease: 5n });
  const { key, value } = PutRequest.decode(bytes);
  expect([key, value].map((each) => Buffer.from(each).toString())).toEqual([
    "greeting",
    "grüß dich",
  ]);
  const number = JSON.parse("5");
  expect(() => KVService.put.request.encode({ key: number })).toThrow(TypeError);
});
