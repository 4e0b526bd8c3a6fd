// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { deployment } from "../../kubernetes/testing/sample-objects.ts";
import { earlierObjects } from "./earlier-objects.ts";
import { isSelected } from "./filter.ts";
import { whatOf } from "./summary.ts";
import { inShop, Store, without } from "./testing/sample-store.ts";

const web = (replicas: number, image: string, labels = {}, more = {}) =>
  inShop(
    "Deployment",
    "web",
    { labels },
    {
      spec: { replicas, template: { spec: { containers: [{ name: "c", image }] } }, ...more },
    },
  );
const record = (version: number, status: string) =>
  inShop("Secret", `sh.helm.release.v1.shop.v${version}`, { labels: { status } });

/** The change that these writes make within one second, after the others. */
function changeOf(
  earlier: readonly Record<string, Uint8Array>[],
  ...writes: readonly Parameters<Store["write"]>[0][]
) {
  const store = new Store();
  for (const pairs of earlier) store.write(pairs);
  for (const [at, pairs] of writes.entries()) store.write(pairs, at === 0 ? 86_400_000 : 10);
  return store.changes.at(-1) ?? expect.unreachable();
}

/** In JSON, a list is one field, so an image is also counted as that list. */
const WEB = web(6, "example.com/shop/web:1.9", { team: "a" });

test.each([
  [web(0, "example.com/shop/web:1.9", { team: "a" }), "scaled Deployment web from 6 to 0"],
  [
    web(6, "example.com/shop/web:2.0", { team: "a" }),
    "changed Deployment web (image web:1.9 → web:2.0, containers)",
  ],
  [web(6, "example.com/shop/web:1.9", { team: "b" }), "changed Deployment web (label team a → b)"],
  [
    web(6, "example.com/shop/web:1.9", { tier: "1" }),
    "changed Deployment web (label team removed, label tier=1)",
  ],
  [
    web(2, "nginx", { team: "b" }, { paused: true }),
    "changed Deployment web (image example.com/shop/web:1.9 → nginx, replicas 6 → 2, 3 more fields)",
  ],
])("an edit says what it has set: %#", (after, what) => {
  expect(whatOf(changeOf([WEB], after))).toBe(what);
});

test.each([
  [[record(1, "pending-install"), record(1, "deployed")], "installed release shop"],
  [
    [record(8, "pending-upgrade"), record(8, "failed")],
    "upgraded release shop to revision 8 (failed)",
  ],
  [
    [record(8, "pending-rollback"), record(8, "deployed")],
    "rolled back release shop as revision 8",
  ],
  [[record(7, "uninstalling"), without(record(7, ""))], "uninstalled release shop"],
])("a run of Helm has its verb: %#", (writes, what) => {
  expect(whatOf(changeOf([record(7, "deployed")], ...writes))).toBe(what);
});

test.each([
  [{ subject: "deploy/web" }, true],
  [{ subject: "deploy/web", namespaces: ["ops"] }, false],
  [{ subject: "deploy/api" }, false],
  [{ subject: "svc/web" }, false],
  [{ subject: "/registry/deployments/shop/web" }, true],
  [{ subject: "/registry/deployments/shop/we" }, false],
  [{ kinds: ["cm", "deployments"], namespaces: ["shop"] }, true],
  [{ kinds: ["cm"] }, false],
  [{ authors: ["delete"] }, true],
])("the filter %j selects the delete of a Deployment: %s", (filter, isWanted) => {
  const all = { subject: "", kinds: [], namespaces: [], authors: [], prefix: "" };
  expect(isSelected(changeOf([WEB], without(WEB)), { ...all, ...filter })).toBe(isWanted);
});

test("an earlier object has null for what the change has added, and nothing that the server maintains", () => {
  const before = inShop(
    "ConfigMap",
    "a",
    { resourceVersion: "5" },
    { data: { kept: "no" }, status: {} },
  );
  const after = inShop(
    "ConfigMap",
    "a",
    { annotations: { note: "x" } },
    { data: { kept: "1", added: "2" } },
  );
  expect(earlierObjects(changeOf([before], after), false)).toMatchObject([
    {
      name: "ConfigMap shop/a",
      lacks: [expect.stringContaining("has got the annotation note")],
      manifest: { data: { kept: "no", added: null } },
    },
  ]);
  expect(JSON.stringify(earlierObjects(changeOf([before], after), false))).not.toMatch(
    /uid|status|Version":"5/,
  );
});

test.each([
  ["a Secret", inShop("Secret", "a", {}, { data: { password: "c2VjcmV0" } }), "--show-secrets"],
  [
    "an encrypted object",
    { "/registry/secrets/shop/a": Buffer.from("k8s:enc:aescbc:v1:k:x") },
    "encrypted",
  ],
  ["another key", { "/app/a": Buffer.from("v") }, "no Kubernetes object"],
  [
    "an unknown field",
    {
      "/registry/deployments/shop/web": deployment({
        uid: "u",
        generation: 1,
        fields: { future: 1 },
      }),
    },
    "does not know its field spec.",
  ],
])("%s is left out of the earlier objects, and is named", (_name, pairs, lack) => {
  const [{ manifest, lacks } = expect.unreachable()] = earlierObjects(
    changeOf([pairs], without(pairs)),
    false,
  );
  expect([manifest, lacks]).toEqual([undefined, [expect.stringContaining(lack)]]);
});
