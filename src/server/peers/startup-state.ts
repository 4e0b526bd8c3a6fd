// SPDX-License-Identifier: Apache-2.0

import type { InitialCluster } from "../../core/startup/index.ts";
import { bootstrapCluster, type InitialMember } from "../../member/index.ts";
import { hexId, parseHexId } from "./headers.ts";

/** Marks the 503 response to `/members` of a member that does not run yet. */
export const STARTUP_HEADER = "X-Etcdx-Startup";
const QUERY_KEY = "startup";
const STARTING = "starting";

/**
 * What members report to each other before they run: `starting`, or `empty.<ID>` with the cluster ID that
 * etcd would compute from their flags. The coordinator appends `.<ID>` for the cluster it would create.
 * Requests carry it too, so the coordinator cannot see a peer as empty without that peer knowing the ID.
 */
export class StartupState {
  /** Whether this member could bootstrap now. */
  isEmpty = false;
  #initial: InitialCluster | undefined;
  #flagsId = "";

  get initial(): InitialCluster | undefined {
    return this.#initial;
  }

  /** Sets the cluster that the flags describe. `randomId` is used if this member coordinates. */
  expect(members: readonly InitialMember[], name: string, token: string, randomId: bigint): void {
    const { identity, members: listed } = bootstrapCluster(members, name, token);
    const isCoordinator = members.every((member) => member.name >= name);
    this.#flagsId = hexId(identity.clusterId);
    this.#initial = {
      ownId: identity.memberId,
      memberIds: listed.map(({ id }) => id),
      isCoordinator,
      announcedId: isCoordinator ? randomId : undefined,
    };
  }

  get text(): string {
    if (!this.isEmpty || this.#initial === undefined) return STARTING;
    const { isCoordinator, announcedId = 0n } = this.#initial;
    return `empty.${this.#flagsId}${isCoordinator ? `.${hexId(announcedId)}` : ""}`;
  }

  get query(): string {
    return this.text === STARTING ? "" : `?${QUERY_KEY}=${this.text}`;
  }

  /** Takes a peer's state; returns whether it is empty and has the same flags. */
  receive(text: string): boolean {
    const [state, flagsId, announced] = text.split(".");
    if (this.#initial === undefined || state !== "empty" || flagsId !== this.#flagsId) return false;
    const announcedId = parseHexId(announced);
    if (announcedId !== undefined && !this.#initial.isCoordinator) {
      this.#initial = { ...this.#initial, announcedId };
    }
    return true;
  }

  /** The response to a request at the peer port; undefined if it has to wait for the start. */
  respond(target: string) {
    const [path, query] = target.split("?", 2);
    if (path !== "/members") return undefined;
    this.receive(new URLSearchParams(query).get(QUERY_KEY) ?? "");
    const body = "this member has not started yet\n";
    return { status: 503, headers: { [STARTUP_HEADER]: this.text }, body };
  }
}
