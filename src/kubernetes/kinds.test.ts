// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { addressOf, isKindOf, objectName } from "./kinds.ts";

test.each([
  ["/registry/deployments/shop/web", "Deployment shop/web"],
  ["/registry/minions/worker-1", "Node worker-1"],
  ["/registry/services/specs/shop/api", "Service shop/api"],
  ["/registry/services/endpoints/shop/api", "Endpoints shop/api"],
  ["/registry/ingress/shop/www", "Ingress shop/www"],
  ["/registry/networkpolicies/shop/deny", "NetworkPolicy shop/deny"],
  ["/registry/namespaces/shop", "Namespace shop"],
  [
    "/registry/apiextensions.k8s.io/customresourcedefinitions/a.b.c",
    "CustomResourceDefinition a.b.c",
  ],
  ["/registry/serving.knative.dev/services/shop/api", "services.serving.knative.dev shop/api"],
  ["/registry/unknown/shop/x", "/registry/unknown/shop/x"],
  ["/app/secrets/shop/x", "/app/secrets/shop/x"],
])("%s is named %s", (key, name) => {
  expect(objectName(key)).toBe(name);
});

test.each([
  [
    "/registry/deployments/shop/web",
    "apps/v1",
    "Deployment",
    "deploy Deployments deployment.apps deployments.v1.apps",
    "ds deployment.batch",
  ],
  ["/registry/minions/n", "v1", "Node", "no node nodes", "minions ns"],
  [
    "/registry/services/specs/shop/a",
    "v1",
    "Service",
    "svc service services.v1",
    "service.serving.knative.dev",
  ],
  ["/registry/secrets/shop/a", undefined, "", "secret secrets", "sa"],
  [
    "/registry/example.com/octopi/shop/a",
    "example.com/v1",
    "Octopus",
    "octopus octopi octopi.example.com",
    "octopi.other.com",
  ],
])("the words for %s", (key, apiVersion, kind, right, wrong) => {
  const address = addressOf(key, apiVersion) ?? expect.unreachable();
  const words = `${right} ${wrong}`.split(" ");
  expect(words.filter((word) => isKindOf(word, address, kind)).join(" ")).toBe(right);
});
