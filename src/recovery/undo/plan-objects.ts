// SPDX-License-Identifier: Apache-2.0
//
// What every undo must know of Kubernetes. Its writes bypass the API server while the controllers run, so
// the plan does what the API server would do, in an order that gives no controller a reason to interfere.

import { bytesOf } from "../../base/binary-string.ts";
import { shellWord } from "../../base/shell-word.ts";
import { escapeForTerminal, printable } from "../../base/terminal-text.ts";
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
} from "../../kubernetes/object-key.ts";
import { isOpaqueObject, StoredObject } from "../../kubernetes/stored-object.ts";
import { concernedRule } from "../../kubernetes/update-rules.ts";
import { isWrite, type Step } from "./undo-plan.ts";

/** The order of the writes. Each owner in the plan adds one round to its dependents. */
const ROUND = { container: 0, object: 1, opaque: 100, address: 101, removal: 102, namespace: 103 };
const OWNERS_MAX = 20;
const GRACE_SECONDS_DEFAULT = 30;
/** Controllers derive these from their owners, but people can create them too. */
const OWNED_TYPES = ["pods", "replicasets", "controllerrevisions", "endpointslices"];
const DERIVED_TYPES = [...OWNED_TYPES, "endpoints"];

/** Keys are binary strings. */
export interface RelatedObjects {
  /** The Namespaces, definitions and volumes that the plan refers to, and that do not exist. */
  readonly absent: ReadonlySet<string>;
  /** The keys under each of `contentPrefixes` that could be read. */
  readonly contents: ReadonlyMap<string, readonly string[]>;
  /** The keys under `ownedPrefixes` that no controller owns. */
  readonly ownerless: ReadonlySet<string>;
  readonly services: ReadonlyMap<string, StoredObject>;
  /** Those of the claims that come back. */
  readonly volumes: ReadonlyMap<string, StoredObject>;
  /** Those of the custom resources that come back. */
  readonly definitions: ReadonlyMap<string, StoredObject>;
  /** By the key of an object that the plan removes: the older objects that it has come to own. */
  readonly adopted: ReadonlyMap<string, readonly Adoption[]>;
}

export interface Adoption {
  readonly name: string;
  /** The UID of its direct owner, which may be a dependent itself. Undefined if it is encrypted. */
  readonly owner: string | undefined;
}

/** Whether a step ends the present object, so that the garbage collector deletes its dependents. */
export function removesObject({ name, action, before, now }: Step): boolean {
  if (now === undefined || now.isTerminating) return false;
  if (action !== "restore") return action === "delete";
  return StoredObject.of(name, before?.value)?.metadata.uid !== now.metadata.uid;
}

export function namespaceKey(root: string, namespace: string): string {
  return `${rootsWith(root)[0]}namespaces/${namespace}`;
}

export function volumeKey(root: string, object: StoredObject): string | undefined {
  const name = object.is("PersistentVolumeClaim") ? object.spec.volumeName : undefined;
  return name ? `${root}persistentvolumes/${name}` : undefined;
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
  const planned = steps.map((step) => {
    if (step.action === "delete" && step.now !== undefined) return removal(step, step.now, plan);
    const object = objects.get(step.name);
    if (object !== undefined) return restoration(step, object, plan);
    if (needsItsService(step.name)) return { ...step, round: ROUND.address };
    if (!step.before || !isOpaqueObject(step.name, step.before.value)) return step;
    const missing = step.action === "restore" ? missingNamespace(step, plan) : undefined;
    return missing === undefined ? { ...step, round: ROUND.opaque } : conflict(step, missing);
  });
  const results = withoutOrphans(planned, objects);
  const owners = keptOwners(results, related.adopted);
  if (owners.size === 0) return results;
  // Other steps may have relied on their removal.
  const rest = steps.map((step) => {
    const reason = owners.get(step.name);
    return reason === undefined ? step : conflict(step, reason);
  });
  return planObjects(rest, related, nowMs);
}

/** The keys whose removal would take an older object along, each with the reason. */
function keptOwners(
  steps: readonly Step[],
  adopted: RelatedObjects["adopted"],
): Map<string, string> {
  const writes = new Map(steps.filter(isWrite).map((step) => [step.name, step]));
  const staysOwned = ({ name, owner = "" }: Adoption): boolean => {
    const step = writes.get(name);
    if (step?.action !== "restore") return step === undefined;
    return StoredObject.of(name, step.before?.value)?.owners.includes(owner) ?? false;
  };
  const reasons = new Map<string, string>();
  for (const [name, { now }] of writes) {
    const older = adopted.get(name)?.find(staysOwned);
    if (older === undefined || now === undefined) continue;
    const fate = older.owner === undefined ? "is encrypted, and may be" : "would be";
    reasons.set(
      name,
      `the older ${shown(older.name)} ${fate} deleted with it; ${deleteCommand(name, now, "--cascade=orphan")} keeps that`,
    );
  }
  return reasons;
}

interface Plan extends RelatedObjects {
  readonly nowMs: number;
  readonly steps: ReadonlyMap<string, Step>;
  /** The objects that come back, by their keys and by their UIDs. */
  readonly objects: ReadonlyMap<string, StoredObject>;
  readonly byUid: ReadonlyMap<string, StoredObject>;
  /** The key of the Service that keeps each address and node port. */
  readonly taken: Map<string, string>;
}

const shown = (name: string): string => escapeForTerminal(bytesOf(name));

export function conflict(step: Step, reason: string): Step {
  const omission = `${shown(step.name)} is left as it is: ${reason}`;
  return { ...step, action: "conflict", reason, omission };
}

function restoration(step: Step, object: StoredObject, plan: Plan): Step {
  const { name, now } = step;
  if (object.isTerminating && now === undefined)
    return { ...step, action: "skip", reason: "it was already terminating" };
  const missing = missingNamespace(step, plan);
  if (missing !== undefined) return conflict(step, missing);
  const isOther = now !== undefined && now.metadata.uid !== object.metadata.uid;
  if (isOther && needsTermination(now))
    return conflict(
      step,
      `another object has its name; run ${deleteCommand(name, now)}, and repeat the undo`,
    );
  const harm =
    (now && irreversibility(object, now)) ??
    lostVersion(name, object, plan) ??
    brokenRule(step, object, plan) ??
    takenVolume(step, object, plan);
  if (harm !== undefined) return conflict(step, harm);
  const addresses = object.is("Service") ? addressesOf(object) : [];
  const used = addresses.find((address) => (plan.taken.get(address) ?? name) !== name);
  if (used !== undefined)
    return conflict(
      step,
      `${shown(plan.taken.get(used) ?? "")} has its ${used} now; free that, and repeat the undo`,
    );
  for (const address of addresses) plan.taken.set(address, name);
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

function missingNamespace({ name }: Step, { absent, steps }: Plan): string | undefined {
  const { root = "", namespace = "" } = locate(name) ?? {};
  const home = namespaceKey(root, namespace);
  const isHomeless =
    absent.has(home) && !absent.has(namespaceKey(root, "default")) && !isWrite(steps.get(home));
  return namespace !== "" && isHomeless
    ? `its namespace does not exist; bring back ${shown(home)} first`
    : undefined;
}

function roundOf({ name, now }: Step, object: StoredObject, { byUid }: Plan): number {
  // No controller can create anything in a namespace that does not exist, but one empties a terminating one.
  if (object.is("Namespace")) return now === undefined ? ROUND.namespace : ROUND.container;
  if (contentPrefix(name) !== undefined) return ROUND.container;
  if (needsItsService(name)) return ROUND.address;
  let depth = 0;
  for (let owners = [object]; depth < OWNERS_MAX; depth++) {
    owners = [
      ...new Set(owners.flatMap((each) => each.owners.flatMap((uid) => byUid.get(uid) ?? []))),
    ];
    if (owners.length === 0) break;
  }
  return ROUND.object + depth;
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
  const volume = volumeKey(locate(name)?.root ?? "", object);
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
    : `its definition no longer has the version ${printable(version)}; add that again, and repeat the undo`;
}

/** Kubernetes would mark the claim as lost. */
function takenVolume({ name, now }: Step, claim: StoredObject, plan: Plan): string | undefined {
  const key = volumeKey(locate(name)?.root ?? "", claim) ?? "";
  const { uid } = (plan.objects.get(key) ?? plan.volumes.get(key))?.spec.claimRef ?? {};
  return uid && uid !== claim.metadata.uid && now === undefined
    ? `${shown(key)} belongs to another claim now`
    : undefined;
}

function brokenRule({ name, now }: Step, object: StoredObject, plan: Plan): string | undefined {
  const definition = plan.definitions.get(definitionKey(name) ?? "");
  const isUpdate = now !== undefined && now.metadata.uid === object.metadata.uid;
  const rule = definition && isUpdate ? concernedRule(definition, object, now) : undefined;
  return (
    rule &&
    `its definition may forbid the way back (${printable(rule)}); correct it with kubectl edit, which checks that`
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
      `it has other objects; to delete them too, run ${deleteCommand(name, now)}`,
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

function deleteCommand(
  name: string,
  { kind, apiVersion }: StoredObject,
  ...flags: string[]
): string {
  const { namespace = "", name: label = "" } = locate(name) ?? {};
  const type = [kind.toLowerCase(), ...apiVersion.split("/").slice(0, -1)].join(".");
  const words = [
    "kubectl",
    "delete",
    type,
    label,
    ...(namespace && kind !== "Namespace" ? ["-n", namespace] : []),
    ...flags,
  ];
  return `\`${words.map(shellWord).join(" ")}\``;
}

/** A direct write bypasses the allocators. */
function addressesOf({ spec }: StoredObject): string[] {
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
    if (isOrphan)
      results.set(
        step,
        now === undefined
          ? { ...step, action: "skip", reason: "its owner does not come back" }
          : conflict(
              step,
              "it would be deleted if its earlier owner is gone; correct it with kubectl edit",
            ),
      );
    if (isWrite(step) && !isOrphan) written.add(object.metadata.uid);
    else if (now === undefined) blocked.add(object.metadata.uid);
  }
  return steps.map((step) => results.get(step) ?? step);
}
