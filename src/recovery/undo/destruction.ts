// SPDX-License-Identifier: Apache-2.0
//
// An undo destroys nothing that it cannot take back. etcd has only the objects, so a volume's data is gone
// for good, and so is an object that the garbage collector deletes without a change of its own.

import { isSourceKey, prunesOnDeletion } from "../../kubernetes/gitops.ts";
import { claimKey, HELM_RELEASE, locate, volumeKey } from "../../kubernetes/object-key.ts";
import { isOpaqueObject, StoredObject } from "../../kubernetes/stored-object.ts";
import { kubectl, shown } from "./conflict.ts";
import { type Dependent, type Dependents, isClaim, removesObject } from "./dependents.ts";
import { isWrite, type Step } from "./step.ts";

const RETAIN = JSON.stringify({ spec: { persistentVolumeReclaimPolicy: "Retain" } });

/** Keys are binary strings. */
export interface DestructionFacts {
  readonly dependents: Dependents;
  /** If they can be read: the volume of each claim that the plan writes or may delete, and the claim of each volume. */
  readonly volumes: ReadonlyMap<string, StoredObject>;
  /** The keys that the plan refers to, and that do not exist. */
  readonly absent: ReadonlySet<string>;
}

interface Plan extends DestructionFacts {
  readonly writes: ReadonlyMap<string, Step>;
}

/** The keys whose step must not be written, each with the reason and the command that resolves it. */
export function destructiveSteps(
  steps: readonly Step[],
  facts: DestructionFacts,
): Map<string, string> {
  const plan = { ...facts, writes: new Map(steps.filter(isWrite).map((it) => [it.name, it])) };
  const reasons = new Map<string, string>();
  const revertsRelease = plan.writes.values().some((it) => it.action === "delete" && isRecord(it));
  for (const step of plan.writes.values()) {
    const reason = removesObject(step)
      ? (keptByHelm(step) ?? deployed(step) ?? ownData(step, plan) ?? lostDependent(step, plan))
      : (scaledClaims(step) ?? releasedVolume(step, plan));
    const harm = reason ?? (revertsRelease ? hiddenPolicy(step) : undefined);
    if (harm !== undefined) reasons.set(step.name, harm);
  }
  return reasons;
}

function keptByHelm({ name, now }: Step): string | undefined {
  const policy = now?.metadata.annotations?.["helm.sh/resource-policy"];
  return String(policy).trim().toLowerCase() === "keep"
    ? `Helm would keep it; to delete it, run ${kubectl("delete", name, now)}`
    : undefined;
}

/** Argo CD and Flux own objects through marks instead of references, also older ones and those of other clusters. */
function deployed({ name, now }: Step): string | undefined {
  return (now ? prunesOnDeletion(now) : isSourceKey(name))
    ? `all that it deploys may be deleted with it, claims included; if that is intended, run ${kubectl("delete", name, now)}`
    : undefined;
}

const isRecord = ({ name }: Step): boolean => HELM_RELEASE.test(locate(name)?.name ?? "");

/** Helm's record is encrypted too, so nothing shows which objects are of the release, or which it keeps. */
function hiddenPolicy(step: Step): string | undefined {
  return step.action === "delete" && step.isOpaque && !isRecord(step)
    ? `it is encrypted, and Helm may keep it; to delete it, run ${kubectl("delete", step.name, undefined)}`
    : undefined;
}

function ownData({ name, now }: Step, plan: Plan): string | undefined {
  const isVolume = locate(name)?.type === "persistentvolumes";
  const deletion = kubectl("delete", name, now);
  if (now === undefined)
    return isVolume || isClaim(name)
      ? `it is encrypted, and deleting it may erase a volume; if that is intended, run ${deletion}`
      : undefined;
  const volume = isVolume && now.spec.claimRef ? name : volumeKey(name, now);
  if (volume === undefined || !isErased(volume, isVolume ? now : undefined, plan)) return undefined;
  return `its data would be erased; ${retention(volume)}, or run ${deletion}`;
}

function lostDependent({ name, now }: Step, plan: Plan): string | undefined {
  const lost = plan.dependents
    .get(name)
    ?.find(
      (each) =>
        staysOwned(each, plan) &&
        (each.isOlder || each.volume === undefined || isErased(each.volume, undefined, plan)),
    );
  if (lost === undefined) return undefined;
  const fate = lost.owner === undefined ? "may, since encryption hides its owners, be" : "would be";
  const what = lost.isOlder
    ? `the older ${shown(lost.name)} ${fate} deleted with it`
    : `${shown(lost.name)} ${fate} deleted with it, and its data erased`;
  return `${what}; ${kubectl("delete", name, now, "--cascade=orphan")} keeps that`;
}

/** A dependent that the plan deletes has a step of its own, which is checked too. */
function staysOwned({ name, owner = "" }: Dependent, { writes }: Plan): boolean {
  const step = writes.get(name);
  if (step?.action !== "restore") return step === undefined;
  return StoredObject.of(name, step.before?.value)?.owners.includes(owner) ?? false;
}

/** A volume that cannot be read counts as erased, and so does one whose policy the plan reverts. */
function isErased(name: string, known: StoredObject | undefined, plan: Plan): boolean {
  if (plan.absent.has(name)) return false;
  const step = plan.writes.get(name);
  const now = known ?? plan.volumes.get(name);
  const next = step?.action === "restore" ? StoredObject.of(name, step.before?.value) : now;
  return !isRetained(now) || !isRetained(next);
}

const isRetained = (volume: StoredObject | undefined): boolean =>
  volume?.spec.persistentVolumeReclaimPolicy === "Retain";

/** Kubernetes erases a volume as soon as it names a claim that is gone, unless it is retained. */
function releasedVolume({ name, action, before, now, isOpaque }: Step, plan: Plan) {
  if (action !== "restore" || locate(name)?.type !== "persistentvolumes") return undefined;
  const next = StoredObject.of(name, before?.value);
  if (next === undefined && !(before && isOpaqueObject(name, before.value))) return undefined;
  const uid = next?.spec.claimRef?.uid;
  const hasSameFate = now !== undefined && !isRetained(now) && now.spec.claimRef?.uid === uid;
  if (next && (!uid || isRetained(next) || hasSameFate || hasClaim(name, next, plan)))
    return undefined;
  const advice =
    now || isOpaque
      ? `correct what can be corrected with ${kubectl("edit", name, now)}`
      : "create it anew, with the reclaim policy Retain";
  return `its earlier claim may be gone, so its earlier reclaim policy may destroy its data; ${advice}`;
}

/** Whether the claim that a volume names is known to exist after the undo. */
function hasClaim(name: string, volume: StoredObject, { writes, volumes }: Plan): boolean {
  const key = claimKey(name, volume) ?? "";
  const step = writes.get(key);
  const claim = step ? StoredObject.of(key, step.before?.value) : volumes.get(key);
  return claim?.metadata.uid === volume.spec.claimRef?.uid && !claim?.isTerminating;
}

function retention(volume: string): string {
  return `to keep the data, run ${kubectl("patch", volume, undefined, "-p", RETAIN)} and repeat the undo`;
}

/** The controller of a StatefulSet can delete the claims of the pods that it removes. */
function scaledClaims({ name, action, before, now, isOpaque }: Step): string | undefined {
  if (action !== "restore" || locate(name)?.type !== "statefulsets") return undefined;
  if (isOpaque)
    return `it is encrypted, and its earlier version may delete claims; correct it with ${kubectl("edit", name, now)}`;
  if (now === undefined) return undefined;
  const { replicas = 1, persistentVolumeClaimRetentionPolicy: policy } =
    StoredObject.of(name, before?.value)?.spec ?? {};
  if (policy?.whenScaled !== "Delete") return undefined;
  const { replicas: present = 1, persistentVolumeClaimRetentionPolicy: old } = now.spec;
  // With that policy, the controller also deletes the claims that an earlier scaling has left.
  if (replicas >= present && old?.whenScaled === "Delete") return undefined;
  return `it would delete the claims of pods beyond its ${replicas} replicas; if that is intended, run ${kubectl("edit", name, now)}`;
}
