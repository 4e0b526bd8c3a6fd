// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { withoutCredentials } from "./bucket-url.ts";

test.each([
  ["https://user:secret@host:2380", "https://***@host:2380"],
  ["https://token@host:2380", "https://***@host:2380"],
  ["s3://id:se/cret@bucket/key", "s3://***@bucket/key"],
  ["s3://bucket/team@example", "s3://bucket/team@example"],
])("%s is shown as %s", (url, shown) => {
  expect(withoutCredentials(url)).toBe(shown);
});
