// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { invalidity } from "./invalidity.ts";
import { StoredObject } from "./stored-object.ts";
import { deployment, type Field, message, protobufObject } from "./testing/sample-objects.ts";

type Fields = readonly Field[];

const objectOf = (value: Uint8Array) =>
  StoredObject.of("/registry/t/shop/o", value) as StoredObject;
const uid: Field = [5, "u"];

/** A Deployment with these fields in its pod's spec, and in its container. */
function workload(pod: Fields, container: Fields) {
  const template = message([2, message([2, message([1, "c"], ...container)], ...pod)]);
  const fields: Fields = [
    [1, message(uid)],
    [2, message([3, template])],
  ];
  return objectOf(protobufObject("apps/v1", "Deployment", ...fields));
}

const REVERTED = {
  dnsPolicy: workload([[6, "None"]], []),
  unknown: workload([[99, 1]], []),
  image: workload([], [[2, "web:1"]]),
  resources: workload([], [[8, message()]]),
};

test.each([
  ["dnsPolicy", "dnsConfig", true],
  ["dnsPolicy", "containers[c].image", false],
  ["unknown", "containers[c].ports", true],
  ["unknown", "containers[c].env[A]", false],
  ["image", "hostNetwork", false],
  ["resources", "resourceClaims", true],
  ["resources", "resources", true],
  ["resources", "containers[c].readinessProbe", false],
  ["resources", "volumes[v]", false],
] as const)("%s may be tied to a later %s: %s", (reverted, kept, isTied) => {
  const reason = invalidity(REVERTED[reverted], workload([], []), [`spec.template.spec.${kept}`]);
  expect(reason).toEqual(isTied ? expect.stringContaining(kept) : undefined);
});

test("the entries of a ConfigMap have different names, and fit in 1 MiB", () => {
  const reasonFor = (text: string, binaryName: string) => {
    const fields: Fields = [
      [1, message(uid)],
      [2, message([1, "a"], [2, text])],
      [3, message([1, binaryName], [2, "xyz"])],
    ];
    const next = objectOf(protobufObject("v1", "ConfigMap", ...fields));
    return invalidity(next, next, []);
  };
  expect(reasonFor("x".repeat(1024 ** 2 - 3), "b")).toBeUndefined();
  expect(reasonFor("x".repeat(1024 ** 2 - 2), "b")).toContain("1 MiB");
  expect(reasonFor("x", "a")).toContain("binaryData");
});

test("an object has at most one controller", () => {
  const owners = ["a", "b"].map((owner): Field => [13, message([4, owner], [6, 1])]);
  const next = protobufObject("apps/v1", "Deployment", [1, message(uid, ...owners)]);
  const now = deployment({ uid: "u", generation: 1, fields: {} });
  expect(invalidity(objectOf(next), objectOf(now), [])).toContain("another controller");
});
