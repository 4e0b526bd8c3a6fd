// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { scopeOf } from "./object-key.ts";

test.each([
  ["/registry/pods/shop/web", "shop"],
  ["/registry/pods/other/shop", "other"],
  ["/registry/namespaces/shop", "shop"],
  ["/registry/services/specs/shop/web", "shop"],
  ["/registry/services/endpoints/specs/web", "specs"],
  ["/registry/example.com/widgets/shop/w1", "shop"],
  ["/kubernetes.io/secrets/registry/token", "registry"],
  ["/registry/example.com/shop/w1", "cluster-wide"],
  ["/registry/example.com/namespaces/shop", "cluster-wide"],
  ["/registry/persistentvolumes/shop", "cluster-wide"],
  ["/registry/apiextensions.k8s.io/customresourcedefinitions/widgets.example.com", "cluster-wide"],
  ["/registry/ipaddresses/10.96.0.7", "cluster-wide"],
  ["/registry/health", undefined],
  ["compact_rev_key", undefined],
  ["/app/a/shop/b/c", undefined],
])("%s is in %s", (key, expected) => {
  const scope = scopeOf(key);
  expect(scope?.kind === "namespaced" ? scope.namespace : scope?.kind).toBe(expected);
});
