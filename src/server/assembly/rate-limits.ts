// SPDX-License-Identifier: Apache-2.0

import { AuthService, KVService, LeaseService, WatchService } from "../../api/gen/etcdserverpb.ts";
import { ElectionService } from "../../api/gen/v3electionpb.ts";
import { LockService } from "../../api/gen/v3lockpb.ts";
import { RateLimiter } from "../clients/index.ts";
import { type ActivityService, deletesLeasedKey } from "../grpc/index.ts";
import type { Method } from "../h2/index.ts";
import type { MemberBase } from "./base.ts";
import type { Logins } from "./logins.ts";

/**
 * Calls that keep or release something (renewals, revokes, unlocks), probes and administration are
 * never limited.
 */
const LIMITED: ReadonlySet<string> = new Set(
  [
    KVService.range,
    KVService.rangeStream,
    KVService.put,
    KVService.deleteRange,
    KVService.txn,
    LeaseService.leaseGrant,
    LeaseService.leaseTimeToLive,
    LeaseService.leaseLeases,
    ElectionService.campaign,
    ElectionService.proclaim,
    ElectionService.leader,
    ElectionService.observe,
    LockService.lock,
    WatchService.watch,
    AuthService.authenticate,
  ].map(({ path }) => path),
);

/** Puts the rate limits before the methods that clients call. */
export function withRateLimits(
  methods: ReadonlyMap<string, Method>,
  { live, member, metrics, clock, timers, logger }: MemberBase,
  { access }: Logins,
  activity: ActivityService | undefined,
): Map<string, Method> {
  const counter = metrics.labeledCounter("etcdx_rate_limited_requests_total");
  const limiter = new RateLimiter({
    config: () => live.current.rateLimits,
    userOf: (call) => access.caller(call).username,
    releases: (path, message) => deletesLeasedKey(path, message, member.loop.store),
    exceeded: (call, { by, match }, action) => {
      counter.child(`${by}=${match}`, action).inc();
      activity?.overLimit(call);
    },
    clock,
    timers,
    logger,
  });
  return limiter.limited(methods, LIMITED, new Set([WatchService.watch.path]));
}
