// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { bytesOf } from "../../base/binary-string.ts";
import { deployment } from "../../kubernetes/testing/sample-objects.ts";
import { KeyChanges } from "../undo/key-changes.ts";
import { Selection } from "../undo/selection.ts";
import { presentVersion } from "./plan-keys.ts";
import { planPeriod } from "./plan-period.ts";

const [TARGET, MISTAKE, LATER] = [10, 11, 12];
const [EXPIRED, HELD] = [7n, 8n];
const WEB = "/registry/deployments/a/web";

type Value = Uint8Array | string | undefined;

/**
 * @param values of one key at the target, after the mistake, and after each later revision
 * @param given.unread the number of revisions at the end that the history lacks
 */
function stepOf(values: readonly Value[], given: Record<string, unknown> = {}) {
  const {
    name = "/k",
    lease = 0n,
    unread = 0,
    selection = new Selection(),
    ...rules
  } = given as {
    name?: string;
    lease?: bigint;
    unread?: number;
    selection?: Selection;
  };
  const changes = new KeyChanges(MISTAKE, selection);
  const key = bytesOf(name);
  let now: KeyValue | undefined;
  for (const [at, value] of values.entries()) {
    const [previous, modRevision] = [now, TARGET + at];
    const { createRevision = modRevision, version = 0 } = previous ?? {};
    const bytes = Buffer.from(value ?? "");
    const kv = { key, value: bytes, createRevision, modRevision, version: version + 1, lease };
    now = value === undefined ? undefined : kv;
    if (at > 0 && at < values.length - unread) changes.add({ kv, previous, isDeleted: !now });
  }
  const defaults = { isDeletedOnly: false, dropsExpiredLeases: false, includesLocks: false };
  return planPeriod(
    { ...defaults, until: undefined, selection, ...rules },
    {
      targetRevision: TARGET,
      changes,
      present: new Map(now && [[name, presentVersion(name, now)]]),
      expiredLeases: new Set([EXPIRED]),
    },
  )[0];
}

test("a write is guarded by the revision that the plan has seen", () => {
  expect(stepOf(["old", "bad"])).toMatchObject({ action: "restore", modRevision: MISTAKE });
  expect(stepOf(["old", undefined])).toMatchObject({ action: "restore", modRevision: 0 });
  expect(stepOf([undefined, "bad"])).toMatchObject({ action: "delete", modRevision: MISTAKE });
});

test("a key that is as it was needs no step, so an interrupted run can be repeated", () => {
  expect(stepOf(["old", "bad", "old"])).toBeUndefined();
  expect(stepOf([undefined, "bad", undefined])).toBeUndefined();
});

test("later changes are kept, also those that the history lacks", () => {
  const kept = { action: "keep", reason: `written at revision ${LATER}`, mistakeRevision: MISTAKE };
  expect(stepOf(["old", "bad", "new"])).toMatchObject(kept);
  expect(stepOf(["old", "bad", "bad"])).toMatchObject(kept);
  expect(stepOf(["old", "bad", "new"], { unread: 1 })).toMatchObject(kept);
  expect(stepOf(["old", undefined, "new"])).toMatchObject({ ...kept, mistakeRevision: 0 });
  expect(stepOf(["old", "new"], { unread: 1 })).toMatchObject({ action: "keep" });
  const deleted = { action: "keep", staysDeleted: true };
  expect(stepOf(["old", "bad", undefined])).toMatchObject(deleted);
  expect(stepOf(["old", undefined, "new", undefined])).toMatchObject(deleted);
});

test("an expired lease and a lock are skipped, unless the request includes them", () => {
  const deleted = ["old", undefined];
  const lock = { name: "/lock/8", lease: HELD };
  expect(stepOf(deleted, { lease: EXPIRED })?.action).toBe("skip");
  expect(stepOf(deleted, { lease: EXPIRED, dropsExpiredLeases: true })?.before?.lease).toBe(0n);
  expect(stepOf(deleted, lock)?.action).toBe("skip");
  expect(stepOf(deleted, { ...lock, includesLocks: true })?.action).toBe("restore");
});

test("an existing key is never written for deleted keys only, nor a key outside the selection", () => {
  expect(stepOf(["old", "bad"], { isDeletedOnly: true })).toBeUndefined();
  const selection = new Selection({ exclude: ["/k"] });
  expect(stepOf(["old", "bad"], { selection })?.action).toBe("exclude");
  expect(stepOf(["old", "bad", "new"], { selection })).toBeUndefined();
});

test("an object loses the fields of the mistake, and keeps those of a later write", () => {
  const version = (image: number, replicas: number, generation = 0, uid = "u") =>
    deployment({ uid, generation, fields: { image, replicas } });
  const stepAt = (now: Value) => stepOf([version(1, 1), version(2, 1), now], { name: WEB });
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
  const version = (image: number, generation: number) =>
    deployment({ uid: "u", generation, fields: { image } });
  const stepAt = (now: Value, rules = {}) =>
    stepOf([version(1, 1), version(1, 2), now], { name: WEB, ...rules });
  expect(stepAt(version(2, 3))).toMatchObject({ action: "keep", mistakeRevision: MISTAKE });
  const until = { kind: "revision", revision: MISTAKE };
  expect(stepAt(version(2, 3), { until })).toMatchObject({ action: "keep", mistakeRevision: 0 });
  expect(stepAt(version(1, 3))).toBeUndefined();
});
