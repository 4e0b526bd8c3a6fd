// SPDX-License-Identifier: Apache-2.0

import { CLUSTER_KEYS } from "../../api/storage-schema.ts";
import { invariant } from "../../base/invariant.ts";
import { isListedAsObserver } from "../../base/observer.ts";
import type { Backend } from "../backend/index.ts";
import type { MemberChange, MembershipRefusal } from "./change.ts";
import {
  type Downgrade,
  decodeDowngrade,
  encodeDowngrade,
  NO_DOWNGRADE,
  tooOldFor,
} from "./cluster-version.ts";
import { decodeMember, encodeMember, formatId, type Member } from "./member.ts";

const textEncoder = new TextEncoder();
const textDecoder = new TextDecoder();

const REMOVED = textEncoder.encode("removed");
/** Maximum number of learners in a cluster (etcd's default). */
const LEARNERS_MAX = 1;

/** The cluster version in a store; undefined before it is decided. */
export function storedClusterVersion(backend: Pick<Backend, "get">): string | undefined {
  const version = backend.get("cluster", CLUSTER_KEYS.version);
  return version && textDecoder.decode(version);
}

export function storedMembers(backend: Pick<Backend, "forEach">): Member[] {
  const members: Member[] = [];
  backend.forEach("members", (_key, value) => {
    members.push(decodeMember(textDecoder.decode(value)));
  });
  return members;
}

/**
 * The members of the cluster, stored in the buckets `members`, `members_removed` and `cluster` and
 * mirrored in memory. Only apply changes them.
 */
export class ClusterMembership {
  readonly #backend: Backend;
  readonly #learnersMax: number;
  readonly #members = new Map<bigint, Member>();
  readonly #removed = new Set<bigint>();
  #clusterVersion: string | undefined;
  #downgrade: Downgrade = NO_DOWNGRADE;

  /** @param learnersMax must be the same on all members */
  constructor(backend: Backend, learnersMax = LEARNERS_MAX) {
    this.#backend = backend;
    this.#learnersMax = learnersMax;
    this.reload();
  }

  /** Reads the rows, also after they were replaced. */
  reload(): void {
    const backend = this.#backend;
    this.#members.clear();
    this.#removed.clear();
    for (const member of storedMembers(backend)) this.#members.set(member.id, member);
    backend.forEach("members_removed", (key) => {
      this.#removed.add(BigInt(`0x${textDecoder.decode(key)}`));
    });
    this.#clusterVersion = storedClusterVersion(backend);
    const downgrade = backend.get("cluster", CLUSTER_KEYS.downgrade);
    this.#downgrade =
      downgrade === undefined ? NO_DOWNGRADE : decodeDowngrade(textDecoder.decode(downgrade));
  }

  /** `major.minor.patch`; undefined until the leader has decided it. */
  get clusterVersion(): string | undefined {
    return this.#clusterVersion;
  }

  get downgrade(): Downgrade {
    return this.#downgrade;
  }

  get size(): number {
    return this.#members.size;
  }

  /** All members, ascending by ID. */
  members(): Member[] {
    return [...this.#members.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  /** The members that this one may rely on: all others, except observers. */
  peersOf(id: bigint): Member[] {
    return this.members().filter((member) => member.id !== id && !isListedAsObserver(member));
  }

  removed(): bigint[] {
    return [...this.#removed];
  }

  member(id: bigint): Member | undefined {
    return this.#members.get(id);
  }

  /** False for voters and for unknown members. */
  isLearner(id: bigint): boolean {
    return this.#members.get(id)?.isLearner === true;
  }

  /** Whether this ID belonged to a member that was removed. */
  isRemoved(id: bigint): boolean {
    return this.#removed.has(id);
  }

  /** Why the change is not allowed, if so. */
  check(change: MemberChange): MembershipRefusal | undefined {
    const id = change.kind === "add" ? change.member.id : change.id;
    if (this.#removed.has(id)) return "idRemoved";
    if (change.kind === "add") return this.#checkAdd(change.member);
    const member = this.#members.get(id);
    if (member === undefined) return "idNotFound";
    if (change.kind === "promote" && !member.isLearner) return "memberNotLearner";
    if (change.kind === "update" && this.#isTaken(change.peerUrls, id)) return "peerUrlExists";
    // Raft needs at least one voter: etcd stops here, and again at each start.
    if (change.kind === "remove" && this.#isLastVoter(member)) return "lastVoter";
    return undefined;
  }

  #isLastVoter(member: Member): boolean {
    return !member.isLearner && this.members().filter(({ isLearner }) => !isLearner).length === 1;
  }

  #checkAdd(member: Member): MembershipRefusal | undefined {
    if (this.#members.has(member.id)) return "idExists";
    if (this.#isTaken(member.peerUrls, member.id)) return "peerUrlExists";
    if (!member.isLearner) return undefined;
    const learners = [...this.#members.values()].filter((other) => other.isLearner).length;
    return learners < this.#learnersMax ? undefined : "tooManyLearners";
  }

  #isTaken(urls: readonly string[], by: bigint): boolean {
    const others = [...this.#members.values()].filter((member) => member.id !== by);
    return others.some((member) => member.peerUrls.some((url) => urls.includes(url)));
  }

  /** Makes a change that `check` allows. */
  change(change: MemberChange): void {
    if (change.kind === "add") {
      this.#save(change.member);
      return;
    }
    const member = this.#members.get(change.id);
    invariant(member !== undefined, `change of the unknown member ${formatId(change.id)}`);
    if (change.kind === "remove") this.#remove(change.id);
    else if (change.kind === "promote") this.#save({ ...member, isLearner: false });
    else this.#save({ ...member, peerUrls: change.peerUrls });
  }

  #remove(id: bigint): void {
    this.#members.delete(id);
    this.#backend.delete("members", textEncoder.encode(formatId(id)));
    this.rememberRemoved(id);
  }

  /** Records that this ID may never return, even if its member is unknown here. */
  rememberRemoved(id: bigint): void {
    this.#removed.add(id);
    this.#backend.put("members_removed", textEncoder.encode(formatId(id)), REMOVED);
  }

  /** Name and client URLs that a member publishes about itself. Ignored for a removed one. */
  setAttributes(id: bigint, name: string, clientUrls: readonly string[]): void {
    const member = this.#members.get(id);
    if (member === undefined) {
      invariant(this.#removed.has(id), `attributes for the unknown member ${formatId(id)}`);
      return;
    }
    this.#save({ ...member, name, clientUrls });
  }

  /** A member with a release below the cluster version must stop: it may not understand the log. */
  requireServed(): void {
    const problem = tooOldFor(this.#clusterVersion);
    invariant(problem === undefined, problem ?? "");
  }

  setClusterVersion(version: string): void {
    this.#clusterVersion = version;
    this.requireServed();
    this.#backend.put("cluster", CLUSTER_KEYS.version, textEncoder.encode(version));
  }

  setDowngrade(downgrade: Downgrade): void {
    this.#downgrade = downgrade.enabled ? downgrade : NO_DOWNGRADE;
    const row = textEncoder.encode(encodeDowngrade(this.#downgrade));
    this.#backend.put("cluster", CLUSTER_KEYS.downgrade, row);
  }

  #save(member: Member): void {
    this.#members.set(member.id, member);
    this.#backend.put(
      "members",
      textEncoder.encode(formatId(member.id)),
      textEncoder.encode(encodeMember(member)),
    );
  }
}
