// SPDX-License-Identifier: Apache-2.0
/**
 * What the Helm chart runs besides the server: the init container that creates the cluster once, and the
 * controller that scales it. Both carry out the steps of `core/scaling`; ADR 38 has the invariants.
 */
export { runController } from "./controller.ts";
export { prepareVolume } from "./prepare.ts";
export { Release } from "./release.ts";
