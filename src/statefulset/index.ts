// SPDX-License-Identifier: Apache-2.0
/**
 * What runs on Kubernetes besides the server: the init container that creates the cluster once, the
 * controller that scales it and restarts its pods, and the hook that delays a pod's stop. They carry out
 * the steps of `core/scaling`; ADR 38 has the invariants.
 */
export { runController, scaleAndRestart } from "./controller.ts";
export { KubernetesApi } from "./kubernetes-api.ts";
export { podFate } from "./pod-fate.ts";
export { Pods } from "./pods.ts";
export { awaitStop } from "./pre-stop.ts";
export { Release } from "./release.ts";
export { Rollout } from "./rollout.ts";
export { Scaler } from "./scaler.ts";

/** Loads the server, for which the hook has no memory next to a running one. */
export const loadPrepare = () => import("./prepare.ts");
