// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { revocationListOf, TestAuthority } from "../../../test/support/harness/certificates.ts";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { RevocationList } from "./revocation-list.ts";

async function listOf(serials: readonly string[]): Promise<Buffer> {
  const authority = await TestAuthority.create("ca", tempDir());
  return readFileSync(await authority.revoke(serials));
}

test("serial numbers are read as certificates show them", async () => {
  const list = new RevocationList(await listOf(["02", "80ff", "0abc"]));
  const asked = ["02", "80FF", "0ABC", "03", "FF", "0200", "00"];
  expect(asked.filter((serial) => list.has(serial))).toEqual(["02", "80FF", "0ABC"]);
  expect(new RevocationList(await listOf([])).has("02")).toBe(false);
  const odd = new RevocationList(
    revocationListOf([Buffer.of(0xff, 0x7f), Buffer.of(0x80), Buffer.of(0)]),
  );
  expect(["-81", "-80", "0", "-7F"].map((serial) => odd.has(serial))).toEqual([
    true,
    true,
    true,
    false,
  ]);
});

test("a list with a date after 2049 and many entries has each of them, and no other", () => {
  const serialOf = (number: number): string => `1a${number.toString(16).padStart(30, "0")}`;
  const even = Array.from({ length: 20_000 }, (_, at) => Buffer.from(serialOf(2 * at), "hex"));
  const list = new RevocationList(revocationListOf(even));
  const numbers = Array.from({ length: 40_000 }, (_, at) => at);
  expect(numbers.filter((at) => list.has(serialOf(at)) !== (at % 2 === 0))).toEqual([]);
});

test("a truncated list, a certificate and other bytes are rejected", async () => {
  const list = await listOf(["02"]);
  const { caFile } = await TestAuthority.create("ca", tempDir());
  const certificate = Buffer.from(readFileSync(caFile, "utf8").replace(/-----.*/g, ""), "base64");
  const base64 = Buffer.from(list.toString("base64"));
  for (const bytes of [list.subarray(0, -9), certificate, base64, Buffer.alloc(0)]) {
    expect(() => new RevocationList(bytes)).toThrow("not a certificate revocation list");
  }
});
