// SPDX-License-Identifier: Apache-2.0

import { type Attributes, ClusterMemberAttrSetRequest } from "../../api/gen/membershippb.ts";
import type { RequestKind } from "../../core/apply/index.ts";
import type { Refusal, ReplicaHandle } from "./replica-handle.ts";

/** Makes a proposal of the member itself; resolves when it is applied here. */
export function proposeOwn(
  replica: ReplicaHandle,
  kind: RequestKind,
  message: Uint8Array,
  { cannotWait = false } = {},
): Promise<Refusal | undefined> {
  return new Promise((resolve) => {
    replica.propose(replica.prepare(kind, message), {
      cannotWait,
      applied: () => resolve(undefined),
      unserved: resolve,
    });
  });
}

/** Proposes this member's name and client URLs once. */
export function proposeAttributes(replica: ReplicaHandle, memberAttributes: Attributes) {
  const request = { memberID: replica.memberId, memberAttributes };
  return proposeOwn(replica, "clusterMemberAttrSet", ClusterMemberAttrSetRequest.encode(request));
}

/**
 * Publishes this member's name and client URLs, with retries until that is applied; false if the
 * member stops first. `failed` is called for each failure. A proposal gets no response if it is lost with
 * its leader, or if its entry arrives as part of a leader's state. `lost` resolves when either may have
 * happened. Unlike a client's write, this one can be repeated at once.
 * `pause` comes before each retry: while a leader's state is being taken, proposals are rejected at
 * once, and retries without a pause would keep the process from taking it.
 */
export async function publishAttributes(
  replica: ReplicaHandle,
  attributes: Attributes,
  failed: (reason: Refusal) => void,
  lost: () => Promise<void>,
  pause: () => Promise<void>,
): Promise<boolean> {
  for (;;) {
    const published = proposeAttributes(replica, attributes);
    const refusal = await Promise.race([published, lost().then(() => "lost" as const)]);
    if (refusal === "lost") continue;
    if (refusal === undefined) return true;
    if (refusal === "stopped") return false;
    failed(refusal);
    await pause();
  }
}
