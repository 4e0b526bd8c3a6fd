// SPDX-License-Identifier: Apache-2.0
//
// What every undo must know of Kubernetes. Its writes bypass the API server while the controllers run, so
// the plan does what the API server would do, in an order that gives no controller a reason to interfere.
//
//   first     the definitions, and then the ServiceAccounts
//   then      a Deployment, then its ReplicaSets, then their Pods, each in a round of its own
//   then      encrypted objects, the addresses of Services, volumes, and the deletes
//   last      a deleted Namespace, since no controller can create anything in it before

import { printable } from "../../base/terminal-text.ts";
import { nodePortsOf } from "../../kubernetes/allocation.ts";
import { hasVersion, irreversibility } from "../../kubernetes/irreversibility.ts";
import {
  contentPrefix,
  definitionKey,
  isAutomatic,
  locate,
  needsItsService,
  ROUTINE_KEYS,
  rootsWith,
  volumeKey,
} from "../../kubernetes/object-key.ts";
import { isOpaqueObject, StoredObject } from "../../kubernetes/stored-object.ts";
import { concernedRule } from "../../kubernetes/update-rules.ts";
import { commandText, conflict, kubectl, shown } from "./conflict.ts";
import { type DestructionFacts, destructiveSteps } from "./destruction.ts";
import { isWrite, type Step } from "./step.ts";

/** The order of the writes. Each owner in the plan adds one round to its dependents. */
const ROUND = { container: 0, object: 1, opaque: 100, address: 101, removal: 102, namespace: 103 };
const OWNERS_MAX = 20;
const GRACE_SECONDS_DEFAULT = 30;
/** Controllers derive these from their owners, but people can create them too. */
const OWNED_TYPES = ["pods", "replicasets", "controllerrevisions", "endpointslices"];
export const DERIVED_TYPES = [...OWNED_TYPES, "endpoints"];

/** Keys are binary strings. */
export interface RelatedObjects extends DestructionFacts {
  /** The keys under each of `contentPrefixes` that could be read. */
  readonly contents: ReadonlyMap<string, readonly string[]>;
  /** The keys under `ownedPrefixes` that no controller owns. */
  readonly ownerless: ReadonlySet<string>;
  readonly services: ReadonlyMap<string, StoredObject>;
  /** The definition of each custom resource that the plan restores. */
  readonly definitions: ReadonlyMap<string, StoredObject>;
}

export function namespaceKey(root: string, namespace: string): string {
  return `${rootsWith(root)[0]}namespaces/${namespace}`;
}

/** Where the contents of a Namespace or a definition are; nothing for other objects. */
export function contentPrefixes(name: string, object: StoredObject): readonly string[] {
  return object.is("Namespace")
    ? rootsWith(locate(name)?.root ?? "")
    : [contentPrefix(name) ?? []].flat();
}

/** Where a Namespace has the objects that are usually derived from others. */
export function ownedPrefixes(name: string, object: StoredObject): string[] {
  const { root = "", namespace = "" } = locate(name) ?? {};
  return object.is("Namespace") ? OWNED_TYPES.map((type) => `${root}${type}/${namespace}/`) : [];
}

/** Completes the steps that write objects, and leaves the others as they are. */
export function planObjects(
  steps: readonly Step[],
  related: RelatedObjects,
  nowMs: number,
): Step[] {
  const objects = new Map<string, StoredObject>();
  for (const { name, action, before } of steps) {
    const object = action === "restore" ? StoredObject.of(name, before?.value) : undefined;
    if (object !== undefined) objects.set(name, object);
  }
  const plan: Plan = {
    ...related,
    nowMs,
    steps: new Map(steps.map((step) => [step.name, step])),
    objects,
    byUid: new Map([...objects.values()].map((object) => [object.metadata.uid, object])),
    taken: takenAddresses(steps, related.services),
  };
  const results = withoutOrphans(
    steps.map((step) => completed(step, plan)),
    objects,
  );
  const destructive = destructiveSteps(results, related);
  if (destructive.size === 0) return results;
  // Other steps may have relied on these.
  const rest = steps.map((step) => {
    const reason = destructive.get(step.name);
    return reason === undefined ? step : conflict(step, reason);
  });
  return planObjects(rest, related, nowMs);
}

function completed(step: Step, plan: Plan): Step {
  const { name, action, before, now } = step;
  if (action === "delete" && now !== undefined) return removal(step, now, plan);
  if (action === "delete" && step.isOpaque) return { ...step, round: ROUND.removal };
  const object = plan.objects.get(name);
  if (object !== undefined) return restoration(step, object, plan);
  if (needsItsService(name)) return { ...step, round: ROUND.address };
  if (!before || !isOpaqueObject(name, before.value)) return step;
  const missing = action === "restore" ? missingNamespace(step, plan) : undefined;
  if (missing !== undefined) return conflict(step, missing);
  return { ...step, round: isAccount(name) ? ROUND.container : ROUND.opaque };
}

/** The token controller deletes a token whose ServiceAccount does not exist. */
const isAccount = (name: string): boolean => locate(name)?.type === "serviceaccounts";

interface Plan extends RelatedObjects {
  readonly nowMs: number;
  readonly steps: ReadonlyMap<string, Step>;
  /** The objects that come back, by their keys and by their UIDs. */
  readonly objects: ReadonlyMap<string, StoredObject>;
  readonly byUid: ReadonlyMap<string, StoredObject>;
  /** The key of the Service that keeps each address and node port. */
  readonly taken: Map<string, string>;
}

function restoration(step: Step, object: StoredObject, plan: Plan): Step {
  const { name, now } = step;
  if (object.isTerminating && now === undefined)
    return { ...step, action: "skip", reason: "it was already terminating" };
  const isOther = now !== undefined && now.metadata.uid !== object.metadata.uid;
  const harm =
    missingNamespace(step, plan) ??
    (isOther ? occupiedName(name, now) : undefined) ??
    (now && irreversibleEdit(name, object, now)) ??
    lostVersion(name, object, plan) ??
    brokenRule(step, object, plan) ??
    takenVolume(step, object, plan) ??
    takenAddress(name, object, plan);
  if (harm !== undefined) return conflict(step, harm);
  for (const address of addressesOf(object)) plan.taken.set(address, name);
  // A kubelet does not start a pod again that it has begun to stop.
  const isReplaced = isOther || (now?.isTerminating === true && object.is("Pod"));
  const omission = lostData(step, object, plan) ?? lostDefinition(step, plan);
  const isDerived = step.isDerived ?? (object.isControlled || isAutomatic(name));
  return {
    ...step,
    isReplaced,
    isDerived,
    round: roundOf(step, object, plan),
    ...(omission && { omission }),
  };
}

function occupiedName(name: string, now: StoredObject): string | undefined {
  const risk = volumeKey(name, now) ? ", which erases its volume unless that is retained" : "";
  return needsTermination(now)
    ? `another object has its name; run ${kubectl("delete", name, now)}${risk}, and repeat the undo`
    : undefined;
}

function irreversibleEdit(name: string, object: StoredObject, now: StoredObject) {
  const reason = irreversibility(object, now);
  return reason && `${reason}; correct what can be corrected with ${kubectl("edit", name, now)}`;
}

function takenAddress(name: string, object: StoredObject, { taken, services }: Plan) {
  const address = addressesOf(object).find((each) => (taken.get(each) ?? name) !== name);
  const holder = taken.get(address ?? "");
  if (holder === undefined) return undefined;
  const deletion = kubectl("delete", holder, services.get(holder) ?? object);
  return `${shown(holder)} has its ${address} now; free that, for example with ${deletion}, and repeat the undo`;
}

function missingNamespace({ name }: Step, { absent, steps }: Plan): string | undefined {
  const { root = "", namespace = "" } = locate(name) ?? {};
  const home = namespaceKey(root, namespace);
  const isHomeless =
    absent.has(home) && !absent.has(namespaceKey(root, "default")) && !isWrite(steps.get(home));
  return namespace !== "" && isHomeless
    ? `its namespace does not exist; bring back ${shown(home)} first, or run ${commandText("kubectl", "create", "namespace", namespace)}`
    : undefined;
}

function roundOf({ name, now }: Step, object: StoredObject, { byUid }: Plan): number {
  // No controller can create anything in a namespace that does not exist, but one empties a terminating one.
  if (object.is("Namespace")) return now === undefined ? ROUND.namespace : ROUND.container;
  if (contentPrefix(name) !== undefined) return ROUND.container;
  // Kubernetes releases a volume whose claim has not come back yet.
  if (needsItsService(name) || object.is("PersistentVolume")) return ROUND.address;
  let depth = 0;
  for (let owners = [object]; depth < OWNERS_MAX; depth++) {
    owners = [
      ...new Set(owners.flatMap((each) => each.owners.flatMap((uid) => byUid.get(uid) ?? []))),
    ];
    if (owners.length === 0) break;
  }
  // An account follows its owners, and precedes its tokens.
  return ROUND.object + depth - (isAccount(name) ? 0.5 : 0);
}

function lostData(
  { name, now }: Step,
  object: StoredObject,
  { absent, steps }: Plan,
): string | undefined {
  const { replicas = 0, persistentVolumeClaimRetentionPolicy: retention } = now?.spec ?? {};
  if (retention?.whenScaled === "Delete" && replicas < (object.spec.replicas ?? 0))
    return `${shown(name)} deletes the claims of the pods that it removes, so its new pods may get empty volumes`;
  if (now !== undefined) return undefined;
  if (object.is("PersistentVolume") && object.spec.persistentVolumeReclaimPolicy === "Delete")
    return `${shown(name)} has the reclaim policy Delete, so its data may be gone; etcd has only the object`;
  const volume = volumeKey(name, object);
  return volume !== undefined && absent.has(volume) && !isWrite(steps.get(volume))
    ? `the volume of ${shown(name)} has been deleted, and etcd cannot bring its data back`
    : undefined;
}

/** Without a default namespace, the keys are not those of a cluster. */
function lostDefinition({ name }: Step, { absent, steps }: Plan): string | undefined {
  const definition = definitionKey(name) ?? "";
  const isCluster = !absent.has(namespaceKey(locate(name)?.root ?? "", "default"));
  return isCluster && absent.has(definition) && !isWrite(steps.get(definition))
    ? `Kubernetes does not serve ${shown(name)} until you bring back ${shown(definition)}`
    : undefined;
}

function lostVersion(name: string, { apiVersion }: StoredObject, plan: Plan): string | undefined {
  const key = definitionKey(name) ?? "";
  const [present, earlier] = [plan.definitions.get(key), plan.objects.get(key)];
  const stays = earlier === undefined || (present && irreversibility(earlier, present));
  const definition = stays ? present : earlier;
  const version = apiVersion.slice(apiVersion.indexOf("/") + 1);
  return definition === undefined || hasVersion(definition, version)
    ? undefined
    : `its definition no longer has the version ${printable(version)}; add that again with ${kubectl("edit", key, definition)}, and repeat the undo`;
}

/** Kubernetes would mark the claim as lost. */
function takenVolume({ name, now }: Step, claim: StoredObject, plan: Plan): string | undefined {
  const key = volumeKey(name, claim) ?? "";
  const { uid } = (plan.objects.get(key) ?? plan.volumes.get(key))?.spec.claimRef ?? {};
  return uid && uid !== claim.metadata.uid && now === undefined
    ? `${shown(key)} belongs to another claim now, which ${kubectl("describe", key, undefined)} shows`
    : undefined;
}

function brokenRule({ name, now }: Step, object: StoredObject, plan: Plan): string | undefined {
  const definition = plan.definitions.get(definitionKey(name) ?? "");
  const isUpdate = now !== undefined && now.metadata.uid === object.metadata.uid;
  const rule = definition && isUpdate ? concernedRule(definition, object, now) : undefined;
  return (
    rule &&
    `its definition may forbid the way back (${printable(rule)}); correct it with ${kubectl("edit", name, object)}, which checks that`
  );
}

function needsTermination(object: StoredObject): boolean {
  const isRunning = object.is("Pod") && Boolean(object.spec.nodeName);
  return isRunning || object.is("Namespace") || (object.metadata.finalizers ?? []).length > 0;
}

/** An object that something must clean up gets the marks with which the API server begins a deletion. */
function removal(step: Step, now: StoredObject, plan: Plan): Step {
  const { name } = step;
  if (now.isTerminating) return { ...step, action: "keep", reason: "it is terminating" };
  if (hasOtherContents(name, now, plan))
    return conflict(
      step,
      `it has other objects; to delete them too, run ${kubectl("delete", name, now)}`,
    );
  const round = contentPrefixes(name, now).length > 0 ? ROUND.namespace : ROUND.removal;
  if (!needsTermination(now)) return { ...step, round };
  const { terminationGracePeriodSeconds = GRACE_SECONDS_DEFAULT, nodeName } = now.spec;
  const seconds = now.is("Pod") && nodeName ? terminationGracePeriodSeconds : 0;
  const { generation } = now.metadata;
  const value = now.with({
    "metadata.deletionTimestamp": new Date(plan.nowMs + 1000 * seconds),
    ...(now.is("Namespace")
      ? { "status.phase": "Terminating" }
      : { "metadata.deletionGracePeriodSeconds": seconds }),
    ...(generation && { "metadata.generation": Number(generation) + 1 }),
  });
  return { ...step, round, before: { value, lease: 0n }, reason: "Kubernetes completes it" };
}

function hasOtherContents(name: string, now: StoredObject, plan: Plan): boolean {
  const { contents, ownerless, steps } = plan;
  const isOther = (key: string): boolean => {
    const step = steps.get(key);
    // A definition is deleted directly, so none of its resources may be left terminating.
    if (!now.is("Namespace"))
      return step?.action !== "delete" || (step.now !== undefined && needsTermination(step.now));
    const { namespace, type = "" } = locate(key) ?? {};
    const isDerived =
      ROUTINE_KEYS.test(key) ||
      isAutomatic(key) ||
      (DERIVED_TYPES.includes(type) && !ownerless.has(key));
    return namespace === now.metadata.name && step?.action !== "delete" && !isDerived;
  };
  return contentPrefixes(name, now).some((prefix) => contents.get(prefix)?.some(isOther) ?? true);
}

/** A direct write bypasses the allocators. */
function addressesOf(object: StoredObject): string[] {
  const spec = object.is("Service") ? object.spec : {};
  const { clusterIPs = [] } = spec;
  return [
    ...clusterIPs.filter((address) => address !== "None").map((address) => `address ${address}`),
    ...nodePortsOf(spec).map((port) => `node port ${port}`),
  ];
}

/** A Service that the plan deletes directly gives up its addresses. */
function takenAddresses(
  steps: readonly Step[],
  services: RelatedObjects["services"],
): Map<string, string> {
  const isFreed = ({ action, now }: Step) =>
    action === "delete" && now !== undefined && !needsTermination(now);
  const freed = new Set(steps.filter(isFreed).map(({ name }) => name));
  const kept = [...services].filter(([name]) => !freed.has(name));
  return new Map(
    kept.flatMap(([name, service]) => addressesOf(service).map((address) => [address, name])),
  );
}

/** The garbage collector would delete an object whose owners do not exist. */
function withoutOrphans(
  steps: readonly Step[],
  objects: ReadonlyMap<string, StoredObject>,
): Step[] {
  const [blocked, written] = [new Set<string>(), new Set<string>()];
  const results = new Map<Step, Step>();
  for (const step of steps.toSorted((a, b) => (a.round ?? 0) - (b.round ?? 0))) {
    const object = objects.get(step.name);
    if (object === undefined) continue;
    const now = step.now?.metadata.uid === object.metadata.uid ? step.now : undefined;
    // An object that exists gets back only an owner that is known to exist.
    const isLost = (uid: string): boolean =>
      now === undefined ? blocked.has(uid) : !written.has(uid) && !now.owners.includes(uid);
    const isOrphan = isWrite(step) && object.owners.length > 0 && object.owners.every(isLost);
    if (isOrphan) results.set(step, orphan(step, now));
    if (isWrite(step) && !isOrphan) written.add(object.metadata.uid);
    else if (now === undefined) blocked.add(object.metadata.uid);
  }
  return steps.map((step) => results.get(step) ?? step);
}

function orphan(step: Step, now: StoredObject | undefined): Step {
  if (now === undefined) return { ...step, action: "skip", reason: "its owner does not come back" };
  const edit = kubectl("edit", step.name, now);
  return conflict(
    step,
    `it would be deleted if its earlier owner is gone; correct it with ${edit}`,
  );
}
