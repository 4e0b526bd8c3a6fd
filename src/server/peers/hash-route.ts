// SPDX-License-Identifier: Apache-2.0

import type { StoredHash } from "../../core/mvcc/index.ts";
import type { HashJobs } from "../grpc/index.ts";
import { allowOnly, type Http1Endpoint, respond, respondError } from "../http/index.ts";
import type { ReplicaLoop } from "../replica/index.ts";
import { CLUSTER_ID_HEADER, clusterRefusal, hexId, type PeerIdentity } from "./headers.ts";
import { readRequestBody } from "./read-request-body.ts";

/** `/members/hashkv`: the hash of the keys at a revision, asked by a body in a GET. */
export function hashRoute(own: PeerIdentity, loop: ReplicaLoop, hashes: HashJobs): Http1Endpoint {
  return async (request, response) => {
    if (!allowOnly("GET", request, response)) return;
    response.setHeader(CLUSTER_ID_HEADER, hexId(own.clusterId));
    if (request.headers[CLUSTER_ID_HEADER.toLowerCase()] !== undefined) {
      const refusal = clusterRefusal(request.headers, own);
      if (refusal !== undefined) return respondError(response, refusal.status, refusal.text);
    }
    const body = await readRequestBody(request, response);
    if (body === undefined) return;
    const revision = revisionIn(body);
    if (revision === undefined) return respondError(response, 400, "error unmarshalling request");
    await new Promise<void>((resolve) => {
      response.once("close", resolve);
      hashes.ofRevision(revision, {
        get isOver() {
          return response.destroyed;
        },
        done: (hash) => {
          respond(response, 200, "application/json", hashText(loop.store.currentRevision, hash));
        },
        // Go's own words, without the prefix that clients see.
        refused: ({ message }) => {
          respondError(response, 400, message.replace(/^etcdserver: /, ""));
        },
      });
    });
  };
}

function revisionIn(body: Buffer): number | undefined {
  try {
    const { revision = 0 } = JSON.parse(body.toString());
    return Number.isSafeInteger(revision) ? revision : undefined;
  } catch {
    return undefined;
  }
}

/** Go leaves out what is zero. */
function hashText(revision: number, stored: StoredHash): string {
  const { hash, compactRevision, hashRevision } = stored;
  return JSON.stringify({
    header: { revision },
    hash: hash || undefined,
    compact_revision: compactRevision || undefined,
    hash_revision: hashRevision || undefined,
  });
}
