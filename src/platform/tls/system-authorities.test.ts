// SPDX-License-Identifier: Apache-2.0

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { TestAuthority } from "../../../test/support/harness/certificates.ts";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { authoritiesIn, clientAuthorities, systemAuthorities } from "./system-authorities.ts";

test("a variable names other authorities than the machine's", () => {
  const path = join(tempDir(), "ca.pem");
  writeFileSync(path, "authorities");
  expect(systemAuthorities({ SSL_CERT_FILE: path })?.toString()).toBe("authorities");
  expect(() => systemAuthorities({ SSL_CERT_FILE: `${path}.missing` })).toThrow("no such file");
  expect(systemAuthorities({ SSL_CERT_FILE: "" })).toEqual(systemAuthorities({}));
});

test("directories add authorities for both sides, and Node's variable only for clients", async () => {
  const [directory, other] = [tempDir(), tempDir()];
  await TestAuthority.create("listed", directory);
  writeFileSync(join(directory, "README"), "no certificate");
  const environment = {
    SSL_CERT_FILE: (await TestAuthority.create("file", other)).caFile,
    SSL_CERT_DIR: `${directory}/missing:${directory}`,
    NODE_EXTRA_CA_CERTS: (await TestAuthority.create("extra", other)).caFile,
  };
  const namesIn = (file: Buffer = Buffer.of()) => authoritiesIn(file).map(({ subject }) => subject);
  expect(namesIn(systemAuthorities(environment))).toEqual(["CN=listed", "CN=file"]);
  expect(namesIn(clientAuthorities(environment))).toEqual(["CN=extra", "CN=listed", "CN=file"]);
});
