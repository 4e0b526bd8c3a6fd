// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { Store } from "./testing/sample-store.ts";

const secret = (name: string, version: number) => ({
  [`/registry/secrets/shop/${name}`]: Buffer.from(`k8s:enc:aescbc:v1:k:${version}`),
});

function ofHelm(kind: string, annotations: object, more: object = {}) {
  const metadata = { uid: kind, annotations, managedFields: [{ manager: "helm" }] };
  const value = Buffer.from(JSON.stringify({ apiVersion: "v1", kind, metadata, ...more }));
  return { [`/registry/${kind.toLowerCase()}s/shop/a`]: value };
}

test("an upgrade of Helm is one change although it waits for a hook", () => {
  const [store, record] = [new Store(), "sh.helm.release.v1.r.v2"];
  const hook = { "helm.sh/hook": "pre-upgrade" };
  store.write(secret("password", 1));
  store.write(secret(record, 1));
  store.write(secret(record, 2), 10);
  store.write(ofHelm("Job", hook), 10);
  store.write(ofHelm("Job", hook, { status: { succeeded: 1 } }), 20_000);
  store.write(secret("password", 2), 10);
  store.write(ofHelm("ConfigMap", {}), 10);
  store.write(secret(record, 3), 20_000);
  expect(store.changes.filter(({ isRoutine }) => !isRoutine).map(({ id }) => id)).toEqual([
    "2",
    "3-9",
  ]);
});

test.each([
  { pauseMs: 12_000, action: "conflict" },
  { pauseMs: 600_000, action: "restore" },
])("an encrypted object that is deleted $pauseMs ms after a write gets a $action", (sample) => {
  const store = new Store();
  for (const version of [1, 2]) store.write(secret("s", version));
  store.write({ "/registry/secrets/shop/s": undefined }, sample.pauseMs);
  expect(store.plan()).toMatchObject([{ action: sample.action }]);
});
