// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { exactJson } from "../base/exact-json.ts";
import { decodeKubernetes, differsOnlyInStatus, kubernetesText } from "./decode.ts";
import { StoredObject } from "./stored-object.ts";

/** Objects written into etcd by Kubernetes' own serializer, with their JSON from Go's encoder. */
const fixture = join(
  import.meta.dirname,
  "../../test/support/fixtures/kubernetes-0.37.4/objects.json",
);
const objects = JSON.parse(readFileSync(fixture, "utf8")) as readonly {
  readonly stored: string;
  readonly json: { readonly kind: string };
}[];

const decoded = (text: string): unknown => decodeKubernetes(Buffer.from(text, "latin1"));

test.each(objects.map((object) => ({ ...object, kind: object.json.kind })))(
  "$kind is what kubectl shows",
  ({ stored, json }) => {
    const object = decodeKubernetes(Buffer.from(stored, "base64"));
    // Go has null for a missing list.
    const expected = JSON.parse(JSON.stringify(json), (_, part) => part ?? undefined);
    expect(JSON.parse(exactJson(object))).toEqual(expected);
  },
);

test("a custom resource is JSON already, and its numbers stay exact", () => {
  const text = '{"kind":"Own","spec":{"id":12345678901234567890,"part":1.5}}';
  expect(exactJson(decoded(text))).toBe(text);
});

test("what is encrypted is named as that", () => {
  expect(decoded("k8s:enc:aescbc:v1:key1:\x00\xffsecret")).toEqual({
    encryptedByKubeApiserver: "aescbc:v1:key1",
  });
});

test("fields and kinds that are newer than the tables stand under their numbers", () => {
  const type = "\x0a\x0b\x0a\x02v9\x12\x05Novel";
  expect(decoded(`k8s\0${type}\x12\x07\x0a\x03abc\x10\x07`)).toEqual({
    apiVersion: "v9",
    kind: "Novel",
    1: "abc",
    2: 7,
  });
});

test("an unknown kind has its metadata, its nested messages and every item of its lists", () => {
  const field = (number: number, text: string) =>
    String.fromCharCode(number * 8 + 2, text.length) + text;
  const type = field(1, field(1, "route.openshift.io/v1") + field(2, "Route"));
  const spec =
    field(1, "shop.example.com") + field(3, `${field(1, "Service")}\x18\x64`) + field(4, "a\nb");
  const rest = field(5, "one") + field(5, "two") + field(5, "three") + field(6, "\xff\xfe");
  expect(
    decoded(`k8s\0${type}${field(2, field(1, field(1, "web")) + field(2, spec) + rest)}`),
  ).toEqual({
    apiVersion: "route.openshift.io/v1",
    kind: "Route",
    metadata: { name: "web" },
    2: { 1: "shop.example.com", 3: { 1: "Service", 3: 100 }, 4: "a\nb" },
    5: ["one", "two", "three"],
    6: { undecodedBase64: "//4=" },
  });
});

test("anything else, and what is corrupted, stays as it is", () => {
  for (const text of ["plain", "", "{no json", "k8s\0\x0a\xff", "k8s\0\x12\x7f"]) {
    const value = Buffer.from(text, "latin1");
    expect(decodeKubernetes(value)).toBeUndefined();
    expect(kubernetesText(value)).toBe(value);
  }
});

test("the bytes show whether a write has changed only the status", () => {
  const value = Buffer.from(objects[0]?.stored ?? "", "base64");
  const pod = StoredObject.of("/registry/pods/default/web", value);
  const isOnlyStatus = (path: string) =>
    differsOnlyInStatus(value, pod?.with({ [path]: "x" }) ?? value);
  const status = Buffer.from(value.toString("latin1").replace("Running", "Pending"), "latin1");
  expect([status.equals(value), differsOnlyInStatus(value, status)]).toEqual([false, true]);
  expect(["spec.nodeName", "metadata.uid"].map(isOnlyStatus)).toEqual([false, false]);
  expect(differsOnlyInStatus(value, value.subarray(0, 40))).toBe(false);
});
