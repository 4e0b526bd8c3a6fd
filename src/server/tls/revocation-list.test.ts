// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import type { AsnType } from "asn1js";
import { expect, test } from "vitest";
import { TestAuthority } from "../../../test/support/harness/certificates.ts";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { asn1Library } from "../../platform/tls/x509-library.ts";
import { revokedSerials } from "./revocation-list.ts";

async function listOf(serials: readonly string[]): Promise<Buffer> {
  const authority = await TestAuthority.create("ca", tempDir());
  return readFileSync(await authority.revoke(serials));
}

test("serial numbers are read as certificates show them", async () => {
  expect([...revokedSerials(await listOf(["02", "80ff", "0abc"]))]).toEqual(["2", "80FF", "ABC"]);
  expect(revokedSerials(await listOf([])).size).toBe(0);
});

test("a list with a date after 2049 and thousands of entries is read whole", async () => {
  const { GeneralizedTime, Integer, Sequence, UTCTime } = asn1Library();
  const sequence = (...value: AsnType[]) => new Sequence({ value });
  const now = new UTCTime({ valueDate: new Date() });
  const entries = Array.from({ length: 4000 }, (_, value) => sequence(new Integer({ value }), now));
  const nextUpdate = new GeneralizedTime({ valueDate: new Date("2060-01-01") });
  const list = sequence(sequence(sequence(), sequence(), now, nextUpdate, sequence(...entries)));
  expect(revokedSerials(new Uint8Array(list.toBER())).size).toBe(4000);
});

test("a truncated list, a certificate and other bytes are rejected", async () => {
  const list = await listOf(["02"]);
  const { caFile } = await TestAuthority.create("ca", tempDir());
  const certificate = Buffer.from(readFileSync(caFile, "utf8").replace(/-----.*/g, ""), "base64");
  const base64 = Buffer.from(list.toString("base64"));
  for (const bytes of [list.subarray(0, -9), certificate, base64, Buffer.alloc(0)]) {
    expect(() => revokedSerials(bytes)).toThrow("not a certificate revocation list");
  }
});
