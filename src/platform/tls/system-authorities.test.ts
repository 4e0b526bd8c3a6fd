// SPDX-License-Identifier: Apache-2.0

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { systemAuthorities } from "./system-authorities.ts";

test("a variable names other authorities than the machine's", () => {
  const path = join(tempDir(), "ca.pem");
  writeFileSync(path, "authorities");
  expect(systemAuthorities({ SSL_CERT_FILE: path })?.toString()).toBe("authorities");
  expect(() => systemAuthorities({ SSL_CERT_FILE: `${path}.missing` })).toThrow("no such file");
  expect(systemAuthorities({ SSL_CERT_FILE: "" })).toEqual(systemAuthorities({}));
});
