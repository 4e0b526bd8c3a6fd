// SPDX-License-Identifier: Apache-2.0
/**
 * The decisions for a cluster in a StatefulSet: whether a pod creates the cluster, the next change of
 * members or pods on the way to the requested size, which pod restarts next, and when a terminating pod stops.
 *
 * Invariants: ADR 38. Not here: observing and acting (`statefulset`), or a pod's own start
 * (`core/startup`).
 */
export { type CreationView, creationStep } from "./creation.ts";
export { type RolloutPod, rolloutStep } from "./rollout.ts";
export { nextPodCount, type PodMember, scalingStep } from "./scaling.ts";
export { type Fate, type TerminationView, terminationStep } from "./termination.ts";
