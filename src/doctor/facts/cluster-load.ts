// SPDX-License-Identifier: Apache-2.0

import {
  ActivityService,
  type Load,
  type LoadResponse,
  type SlowRequest,
} from "../../api/gen/etcdx.ts";
import { GrpcCode } from "../../api/rpc-errors.ts";
import { escapeForScreen } from "../../base/terminal-text.ts";
import { failureText } from "../../client/failure-text.ts";
import { RpcError } from "../../client/index.ts";
import type { MemberAccess } from "./member-state.ts";

const WAIT_MS = 2000;

/** What a folder or a client asks of all members in a second. */
export interface Rate {
  readonly name: string;
  reads: number;
  writes: number;
  bytes: number;
  /** To be compared with that of all. */
  cost: number;
  /** Whether a member has found it over a rate limit. */
  isOverLimit?: boolean;
}

export interface SlowAtMember extends SlowRequest {
  readonly member: string;
}

/** What the members tell, added up. */
export interface ClusterLoad {
  /** Those that cost most come first. */
  readonly folders: readonly Rate[];
  readonly clients: readonly Rate[];
  /** The cost of all requests in a second. */
  readonly cost: number;
  /** Newest first. */
  readonly slowRequests: readonly SlowAtMember[];
  /** Why some members tell nothing. */
  readonly problems: readonly string[];
}

interface Told extends LoadResponse {
  readonly member: string;
}

export async function readClusterLoad(members: readonly MemberAccess[]): Promise<ClusterLoad> {
  const told: Told[] = [];
  const problems = new Set<string>();
  const olds: string[] = [];
  await Promise.all(
    members.map(async ({ name: member, call }) => {
      try {
        const options = { deadlineMs: Date.now() + WAIT_MS };
        told.push({ ...(await call(ActivityService.load, {}, options)), member });
      } catch (error) {
        const code = error instanceof RpcError ? error.code : undefined;
        if (code === GrpcCode.unimplemented) olds.push(member);
        else if (code === GrpcCode.permissionDenied) problems.add(DENIED);
        else problems.add(`${member}: ${failureText(error)}`);
      }
    }),
  );
  if (olds.length > 0) {
    const [verb, whose] = olds.length === 1 ? ["runs", "its"] : ["run", "their"];
    problems.add(`${olds.sort().join(", ")} ${verb} as etcd, which does not report ${whose} load`);
  }
  return {
    folders: addUp(told, ({ folders }) => folders),
    clients: addUp(told, ({ clients }) => clients),
    cost: addUp(told, ({ total }) => (total === undefined ? [] : [total]))[0]?.cost ?? 0,
    slowRequests: told
      .flatMap(({ member, slowRequests }) => slowRequests.map((each) => ({ ...each, member })))
      .sort((one, other) => other.beganMs - one.beganMs),
    problems: [...problems],
  };
}

const DENIED = "only users with the role root may see the load";

function addUp(told: readonly Told[], loadsOf: (told: Told) => readonly Load[]): Rate[] {
  const rates = new Map<string, Rate>();
  for (const one of told) {
    // Counting has just begun.
    if (one.periodMs === 0) continue;
    const perSecond = 1000 / one.periodMs;
    for (const { name: bytes, ...load } of loadsOf(one)) {
      const name = escapeForScreen(bytes);
      const rate = rates.get(name) ?? { name, reads: 0, writes: 0, bytes: 0, cost: 0 };
      rate.reads += load.reads * perSecond;
      rate.writes += load.writes * perSecond;
      rate.bytes += load.bytes * perSecond;
      rate.cost += load.cost * perSecond;
      if (load.overLimit > 0) rate.isOverLimit = true;
      rates.set(name, rate);
    }
  }
  return [...rates.values()].sort((one, other) => other.cost - one.cost);
}
