// SPDX-License-Identifier: Apache-2.0

import { ClusterMemberAttrSetRequest } from "../../api/gen/membershippb.ts";
import type { RequestKind } from "../../core/apply/index.ts";
import type { Refusal, ReplicaHandle } from "./replica-handle.ts";

/** Makes a proposal of the member itself; resolves when it is applied here. */
export function proposeOwn(
  replica: ReplicaHandle,
  kind: RequestKind,
  message: Uint8Array,
): Promise<Refusal | undefined> {
  return new Promise((resolve) => {
    replica.propose(replica.prepare(kind, message), {
      applied: () => resolve(undefined),
      unserved: resolve,
    });
  });
}

/**
 * Publishes this member's name and client URLs, with retries until that is applied; false if the
 * member stops first. `failed` is called for each failure. The entry may arrive as part of a
 * leader's state, and its proposal then gets no response: `restored` resolves after such a state.
 * `pause` comes before each retry: while a leader's state is being taken, proposals are rejected at
 * once, and retries without a pause would keep the process from taking it.
 */
export async function publishAttributes(
  replica: ReplicaHandle,
  name: string,
  clientUrls: readonly string[],
  failed: (reason: Refusal) => void,
  restored: () => Promise<"restored">,
  pause: () => Promise<void>,
): Promise<boolean> {
  const message = ClusterMemberAttrSetRequest.encode({
    memberID: replica.memberId,
    memberAttributes: { name, clientUrls: [...clientUrls] },
  });
  for (;;) {
    const published = proposeOwn(replica, "clusterMemberAttrSet", message);
    const refusal = await Promise.race([published, restored()]);
    if (refusal === "restored") continue;
    if (refusal === undefined) return true;
    if (refusal === "stopped") return false;
    failed(refusal);
    await pause();
  }
}
