// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SeededRandom } from "../../test/support/harness/seeded-random.ts";
import { revertFields } from "./revert-fields.ts";
import { StoredObject } from "./stored-object.ts";
import { customResource, deployment, type Sample } from "./testing/sample-objects.ts";

const KEY = "/registry/deployments/shop/web";
const SPEC = ["replicas", "image", "future"];
const NAMES = [...SPEC, "a", "b", "c"];

type Fields = Sample["fields"];

function edited(fields: Fields, random: SeededRandom): Fields {
  const some = NAMES.filter(() => random.chance(30));
  return {
    ...fields,
    ...Object.fromEntries(some.map((name) => [name, random.pick([undefined, 1, 2, 3])])),
  };
}

test.each([deployment, customResource])(
  "a merge of a $name reverts exactly the fields of the change",
  (encode) => {
    const objectOf = (fields: Fields, generation: number) =>
      StoredObject.of(KEY, encode({ uid: "u", generation, fields })) as StoredObject;
    const kinds = new Set<string>();
    for (let seed = 1; seed <= 500; seed++) {
      const random = new SeededRandom(seed);
      const before = edited({ replicas: 1, image: 1 }, random);
      const after = edited(before, random);
      const now = edited(after, random);
      const result = revertFields(objectOf(before, 1), objectOf(after, 2), objectOf(now, 3));
      kinds.add(result.kind);

      const toRevert = NAMES.filter(
        (name) => before[name] !== after[name] && before[name] !== now[name],
      );
      const clashes = toRevert.filter((name) => now[name] !== after[name]);
      const kind = clashes.length > 0 ? "conflict" : toRevert.length > 0 ? "reverted" : "unchanged";
      expect(result.kind, `seed ${seed}`).toBe(kind);
      if (result.kind === "conflict") expect(result.fields).toHaveLength(clashes.length);
      if (result.kind !== "reverted") continue;
      const fields = {
        ...now,
        ...Object.fromEntries(toRevert.map((name) => [name, before[name]])),
      };
      const wanted = objectOf(fields, toRevert.some((name) => SPEC.includes(name)) ? 4 : 3);
      expect(StoredObject.of(KEY, result.value)?.decoded, `seed ${seed}`).toEqual(wanted.decoded);
      if (encode === deployment) expect([...result.value]).toEqual([...wanted.value]);
    }
    expect(kinds.size).toBe(3);
  },
);

test("versions in different encodings conflict", () => {
  const [before, after] = [deployment, customResource].map(
    (encode) =>
      StoredObject.of(KEY, encode({ uid: "u", generation: 1, fields: {} })) as StoredObject,
  ) as [StoredObject, StoredObject];
  expect(revertFields(before, after, after)).toEqual({ kind: "conflict", fields: ["apiVersion"] });
});

test("a manager gets its fields back, although its write has moved its record", () => {
  const record = (manager: string, ...fields: string[]) => ({ manager, fieldsV1: fields });
  const objectOf = (spec: object, ...managedFields: object[]) => {
    const object = { apiVersion: "a.b/v1", kind: "W", metadata: { uid: "u", managedFields }, spec };
    return StoredObject.of(KEY, Buffer.from(JSON.stringify(object))) as StoredObject;
  };
  const result = revertFields(
    objectOf({ x: 1 }, record("a", "x"), record("b")),
    objectOf({}, record("b"), record("a")),
    objectOf({}, record("b"), record("a"), record("c")),
  );
  const value = result.kind === "reverted" ? result.value : undefined;
  expect(StoredObject.of(KEY, value)?.metadata.managedFields).toEqual([
    record("b"),
    record("a", "x"),
    record("c"),
  ]);
});
