// SPDX-License-Identifier: Apache-2.0

import { withoutPatch } from "../../../api/versions.ts";
import type { Logger } from "../../../base/contracts/logger.ts";
import type { ClusterMembership, Member } from "../../../core/membership/index.ts";
import type { Identity } from "../../../member/index.ts";
import { hexId } from "../../peers/index.ts";

const CALLER = "assembly/logs/membership-log.ts";

/** Logs the members of the cluster and their changes. */
export class MembershipLog {
  readonly #membership: ClusterMembership;
  readonly #identity: Identity;
  readonly #logger: Logger;
  #known: ReadonlyMap<bigint, Member>;

  constructor(membership: ClusterMembership, identity: Identity, logger: Logger) {
    this.#membership = membership;
    this.#identity = identity;
    this.#logger = logger;
    this.#known = this.#now();
  }

  /** Logs the members in the store at the start. */
  tellKnown(): void {
    const { clusterVersion } = this.#membership;
    if (clusterVersion !== undefined) {
      const fields = { "cluster-version": withoutPatch(clusterVersion) };
      this.#logger.log("info", CALLER, "enabled capabilities for version", fields);
    }
    for (const member of this.#known.values()) {
      this.#tell("recovered/added member from store", "recovered-remote-peer", member);
    }
  }

  /** Members may have changed. */
  update(): void {
    const before = this.#known;
    this.#known = this.#now();
    for (const member of this.#known.values()) {
      const old = before.get(member.id);
      if (old === undefined) {
        this.#tell("added member", "added-peer", member, "added-peer-peer-urls");
      } else if (old.isLearner && !member.isLearner) {
        this.#log("promote member", { "promoted-member-id": hexId(member.id) });
      } else if (old.peerUrls.join() !== member.peerUrls.join()) {
        this.#tell("updated member", "updated-remote-peer", member);
      }
    }
    for (const member of before.values()) {
      if (!this.#known.has(member.id)) this.#tell("removed member", "removed-remote-peer", member);
    }
  }

  #now(): ReadonlyMap<bigint, Member> {
    return new Map(this.#membership.members().map((member) => [member.id, member]));
  }

  #tell(message: string, prefix: string, member: Member, urls = `${prefix}-urls`): void {
    this.#log(message, {
      [`${prefix}-id`]: hexId(member.id),
      [urls]: member.peerUrls,
      [`${prefix}-is-learner`]: member.isLearner,
    });
  }

  #log(message: string, fields: Readonly<Record<string, unknown>>): void {
    const { clusterId, memberId } = this.#identity;
    const ids = { "cluster-id": hexId(clusterId), "local-member-id": hexId(memberId) };
    this.#logger.log("info", CALLER, message, { ...ids, ...fields });
  }
}
