// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { manifestOf } from "./manifest.ts";
import { StoredObject } from "./stored-object.ts";

test.each([
  { subresource: undefined, status: { step: 1 } },
  { subresource: "status", status: undefined },
])("a status that was written through the subresource $subresource is $status", (sample) => {
  const managedFields = [{ subresource: sample.subresource, fieldsV1: { "f:status": {} } }];
  const metadata = { uid: "u", managedFields };
  const value = { apiVersion: "a.io/v1", kind: "Foo", metadata, status: { step: 1 } };
  const object = StoredObject.of("/registry/a.io/foos/shop/f", Buffer.from(JSON.stringify(value)));
  const { members } = manifestOf(object ?? expect.unreachable(), undefined, () => false);
  expect(members["status"]).toEqual(sample.status);
});
