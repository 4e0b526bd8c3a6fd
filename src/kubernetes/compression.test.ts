// SPDX-License-Identifier: Apache-2.0

import { deflateRawSync } from "node:zlib";
import { expect, test } from "vitest";
import { crc32c } from "../base/crc32c.ts";
import { isOpaqueObject, StoredObject } from "./stored-object.ts";
import { deployment } from "./testing/sample-objects.ts";

const KEY = "/registry/deployments/shop/web";
const PLAIN = deployment({ uid: "u", generation: 1, fields: { replicas: 2 } });

function framed(length = PLAIN.length, algorithm = 1): Buffer {
  const head = Buffer.from([...Buffer.from("\0k8s"), algorithm]);
  const body = Buffer.concat([Buffer.of(length), deflateRawSync(PLAIN)]);
  const checksum = Buffer.alloc(4);
  checksum.writeUInt32LE(crc32c(Buffer.concat([head, body])));
  return Buffer.concat([head, checksum, body]);
}

test("a compressed object is decoded, and written without its frame", () => {
  const object = StoredObject.of(KEY, framed());
  expect(object?.spec.replicas).toBe(2);
  expect(Buffer.from(object?.with({}) ?? [])).toEqual(PLAIN);
});

test.each([
  { fault: "a wrong checksum", value: framed().fill(0, 5, 9) },
  { fault: "a shorter length", value: framed(PLAIN.length - 1) },
  { fault: "a longer length", value: framed(PLAIN.length + 1) },
  { fault: "an unknown algorithm", value: framed(PLAIN.length, 2) },
])("a frame with $fault is an object that cannot be decoded", ({ value }) => {
  expect([StoredObject.of(KEY, value), isOpaqueObject(KEY, value)]).toEqual([undefined, true]);
});
