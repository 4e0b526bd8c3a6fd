// SPDX-License-Identifier: Apache-2.0
//
// The two changes that `observe` makes to a cluster.

import { setTimeout as delay } from "node:timers/promises";
import { ClusterService } from "../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import { failureAdvice } from "../../client/failure-text.ts";
import { RpcError } from "../../client/index.ts";
import type { Member } from "../../core/membership/index.ts";
import { readMetadata, Wal } from "../../core/wal/index.ts";
import { dataPaths, decodeMetadata } from "../../member/index.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { type Cluster, memberOf } from "./cluster.ts";

/** etcd adds no member until it has been connected to the others for five seconds. */
const UNHEALTHY_ATTEMPTS = 10;
const UNHEALTHY_PAUSE_MS = 1000;

/** Returns the members after the change. */
export async function addLearner(cluster: Cluster, url: string): Promise<readonly Member[]> {
  for (let attempt = 1; ; attempt++) {
    try {
      const request = { peerURLs: [url], isLearner: true };
      return (await cluster.call(ClusterService.memberAdd, request)).members.map(memberOf);
    } catch (cause) {
      const isEarly = cause instanceof RpcError && cause.details === rpcErrors.unhealthy.message;
      if (isEarly && attempt < UNHEALTHY_ATTEMPTS) await delay(UNHEALTHY_PAUSE_MS);
      else {
        const next =
          "With authentication, that needs root. After a timeout the learner may exist: repeat this command to go on, or add --leave to undo it";
        throw new Error(`failed to add the learner: ${failureAdvice(cause)}\n${next}`, { cause });
      }
    }
  }
}

/** The observer of this directory, or else of this URL; undefined if the cluster does not list it. */
export function listedObserver({ members }: Cluster, dataDir: string, url: string | undefined) {
  const [disk, { wal }] = [new NodeDisk(), dataPaths(dataDir, undefined)];
  const metadata = dataDir !== "" && Wal.exists(disk, wal) ? readMetadata(disk, wal) : undefined;
  const ownId = metadata && decodeMetadata(metadata)?.memberId;
  if (ownId === undefined && url === undefined)
    throw new Error("--leave needs the observer's --data-dir, or if that is lost, its --peer-url");
  const own = members.find(({ id, peerUrls }) => (ownId ? id === ownId : peerUrls.join() === url));
  if (own === undefined || (own.isLearner && own.clientUrls.length === 0)) return own;
  throw new Error(
    `member ${own.name} is ${own.isLearner ? "an ordinary learner" : "a voter"}, not an observer: ` +
      `if it should go, run etcdx ctl member remove ${own.id.toString(16)}`,
  );
}
