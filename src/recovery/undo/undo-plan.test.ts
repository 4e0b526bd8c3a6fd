// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { StoredObject } from "../../kubernetes/stored-object.ts";
import { deployment } from "../../kubernetes/testing/sample-objects.ts";
import type { KeyChange } from "./key-changes.ts";
import { Selection } from "./selection.ts";
import { type PresentKey, planUndo } from "./undo-plan.ts";

const [TARGET, MISTAKE, LATER] = [10, 11, 12];
const OLD = Uint8Array.of(1);

/** A key that existed at the target, and that the mistake has changed. */
function changed(given: Partial<KeyChange> = {}, lease = 0n): KeyChange {
  const first = { lease, revision: MISTAKE };
  const change = { existed: true, before: { value: OLD, lease }, first, isSelected: true };
  return { ...change, revision: MISTAKE, isDeleted: false, ...given };
}

function present(given: Partial<PresentKey> = {}): PresentKey {
  const key = { createRevision: 2, modRevision: MISTAKE, lease: 0n };
  return { ...key, hasEarlierValue: false, isSelected: true, ...given };
}

function stepOf(change?: KeyChange, now?: PresentKey, rules = {}, name = "/k") {
  const [step] = planUndo(
    {
      isDeletedOnly: false,
      dropsExpiredLeases: false,
      includesLocks: false,
      until: undefined,
      selection: new Selection(),
      ...rules,
    },
    {
      targetRevision: TARGET,
      changes: { untilRevision: MISTAKE, keys: new Map(change && [[name, change]]) },
      wantsAllKeys: false,
      present: new Map(now && [[name, now]]),
      expiredLeases: new Set([7n]),
    },
  );
  return step;
}

test("a write is guarded by the revision that the plan has seen", () => {
  const created = changed({ existed: false, before: undefined });
  expect(stepOf(changed(), present())).toMatchObject({ action: "restore", modRevision: MISTAKE });
  expect(stepOf(changed({ isDeleted: true }))).toMatchObject({ action: "restore", modRevision: 0 });
  expect(stepOf(created, present())).toMatchObject({ action: "delete", modRevision: MISTAKE });
});

test("a key that is as it was needs no step, so an interrupted run can be repeated", () => {
  expect(stepOf(changed(), present({ modRevision: LATER, hasEarlierValue: true }))).toBeUndefined();
  expect(stepOf(changed({ existed: false, before: undefined }))).toBeUndefined();
});

test("later changes are kept, also those that the history lacks", () => {
  const now = present({ modRevision: LATER });
  expect(stepOf(changed(), now)).toMatchObject({ action: "keep", mistakeRevision: MISTAKE });
  const anew = present({ createRevision: LATER, modRevision: LATER });
  expect(stepOf(changed(), anew)).toMatchObject({ action: "keep", mistakeRevision: 0 });
  expect(stepOf(undefined, now)).toMatchObject({ action: "keep" });
  expect(stepOf(changed({ revision: LATER, isDeleted: true }))).toMatchObject({
    action: "keep",
    staysDeleted: true,
  });
});

test("an expired lease and a lock are skipped, unless the request includes them", () => {
  const [expired, held] = [changed({ isDeleted: true }, 7n), changed({ isDeleted: true }, 8n)];
  expect(stepOf(expired)?.action).toBe("skip");
  expect(stepOf(expired, undefined, { dropsExpiredLeases: true })?.before?.lease).toBe(0n);
  expect(stepOf(held, undefined, {}, "/lock/8")?.action).toBe("skip");
  expect(stepOf(held, undefined, { includesLocks: true }, "/lock/8")?.action).toBe("restore");
});

test("an existing key is never written for deleted keys only, nor a key outside the selection", () => {
  expect(stepOf(changed(), present(), { isDeletedOnly: true })).toBeUndefined();
  expect(stepOf(changed({ isSelected: false }), present())?.action).toBe("exclude");
});

test("an object loses the fields of the mistake, and keeps those of a later write", () => {
  const name = "/registry/deployments/a/web";
  const version = (image: number, replicas: number, generation = 0, uid = "u") =>
    deployment({ uid, generation, fields: { image, replicas } });
  const before = { value: version(1, 1), lease: 0n };
  const change = changed({ before, after: version(2, 1), revision: LATER });
  const stepAt = (value: Uint8Array) =>
    stepOf(change, present({ modRevision: LATER, object: StoredObject.of(name, value) }), {}, name);
  const merged = stepAt(version(2, 5, 3));
  expect(merged).toMatchObject({ action: "restore", reason: "later edits stay: spec.replicas" });
  expect(Buffer.from(merged?.before?.value ?? [])).toEqual(version(1, 5, 4));
  expect(stepAt(version(1, 5))).toBeUndefined();
  expect(stepAt(version(3, 1))).toMatchObject({
    action: "keep",
    reason: "a later write has also changed spec.template.spec.containers[c].image",
  });
  expect(stepAt(version(2, 5, 0, "other"))?.action).toBe("keep");
});

test("an edit is reported if the first write after the target was only a controller's", () => {
  const name = "/registry/deployments/a/web";
  const version = (image: number, generation: number) =>
    deployment({ uid: "u", generation, fields: { image } });
  const before = { value: version(1, 1), lease: 0n };
  const change = changed({ before, after: version(1, 2), revision: LATER });
  const stepAt = (value: Uint8Array, rules = {}) =>
    stepOf(
      change,
      present({ modRevision: LATER, object: StoredObject.of(name, value) }),
      rules,
      name,
    );
  expect(stepAt(version(2, 3))).toMatchObject({ action: "keep", mistakeRevision: MISTAKE });
  const until = { kind: "revision", revision: MISTAKE };
  expect(stepAt(version(2, 3), { until })).toMatchObject({ action: "keep", mistakeRevision: 0 });
  expect(stepAt(version(1, 3))).toBeUndefined();
});
