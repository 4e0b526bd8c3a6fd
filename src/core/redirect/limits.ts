// SPDX-License-Identifier: Apache-2.0
//
// The constants of `--redirect-clients`. Names that end in `TIMEOUTS` count election timeouts.

import { invariant } from "../../base/invariant.ts";

/** With fewer voters, the others are no quorum. */
export const VOTERS_MIN = 3;
/** Silence or a wait for the disk causes doubt after this part of an election timeout. */
export const DOUBT_TIMEOUTS = 0.3;
/** Two ticks can pass between two heartbeats that are on time. */
export const DOUBT_TICKS_MIN = 3;
/**
 * Members that have lost their leader all campaign within two election timeouts. One pre-vote without
 * a response is no evidence: a member ignores it if its last heartbeat came a tick later.
 */
export const ISOLATED_TIMEOUTS = 2.2;
/** A leader's report counts after this long. A new leader has not heard from every follower yet. */
export const REPORT_TIMEOUTS = 0.7;
/** A stall or a report counts for this long after its end, so that a series of them redirects clients once. */
export const RECOVERY_TIMEOUTS = 1.5;

/** A member that is `waiting` holds writes for this long, and then admits them. */
export const HOLD_TIMEOUTS = 3;
/** Past this number or size of held writes, further ones are admitted. */
export const HELD_MAX = 2000;
export const HELD_BYTES_MAX = 16 * 1024 * 1024;
/** At this number of connections, the member forgets them, and learns again. */
export const REMEMBERED_MAX = 20_000;

/** How etcd's Go client repeats a call, and when it opens its next keep-alive stream. */
const GO_CLIENT = { attempts: 100, backoffMs: { min: 22.5, max: 27.5 }, reopenMs: 500 };
/** A rejected call has *returned* if it arrives again at least this much later. */
export const BACKOFF_MS = 20;
/** A call is admitted at this return. With three endpoints, a third of its attempts return by chance. */
export const RETURNS_MAX = 8;
/** Fewer returns admit a sample once this much of its time has passed: other members have delayed it too. */
export const LONG_SAMPLE = { returns: 3, ms: 1200 };
/** While the sample seems to have no other member, younger calls wait, and save their attempts. */
export const SLOWED = { afterReturns: 2, byMs: 400 };
/** A call that has not returned after this long is served elsewhere. Without a deadline, polling looks like returning. */
export const RETURN_MS_MAX = { withDeadline: 1300, without: 600 };
/** Deadlines that differ by this much are equal, since each attempt states its own, and travels for another time. */
export const DEADLINE_TOLERANCE_MS = 50;
/** A call with less time left is admitted, since it could not return often enough. */
export const TIME_LEFT_MS_MIN = { usually: 300, withOthers: 100 };
/** After its sample has left, a connection counts as one with other members for this long. */
export const HAS_OTHERS_MS = 5000;
/** A connection without another member is admitted for this long. By then, one may be back. */
export const ADMITTED_MS = 60_000;
/** After a stream has ended with "no leader", the rejections on its connection wait for this long. */
export const REOPEN_MS = 550;
/** They wait in this many rounds, since an application may pause for two seconds before it watches again. */
export const REOPEN_ROUNDS = 4;
/** Up to this many rejections do not wait for a stream; see `StreamWait`. */
export const UNDELAYED_CALLS_MAX = 2;
/** Keep-alive streams that return wait for these times in turn. Under most even loads, one of them adds an odd number of calls. */
export const KEEP_ALIVE_DELAYS_MS = [0, 250, 125, 60];
/** For so many keep-alive streams that return, one call that cannot wait is admitted. */
export const KEEP_ALIVES_PER_ADMISSION = 5;

invariant(DOUBT_TIMEOUTS + REPORT_TIMEOUTS < ISOLATED_TIMEOUTS, "a report counts before silence");
invariant(ISOLATED_TIMEOUTS < HOLD_TIMEOUTS, "an isolated member can reject its held writes");
invariant(BACKOFF_MS < GO_CLIENT.backoffMs.min, "each backoff makes a return");
invariant(GO_CLIENT.reopenMs < REOPEN_MS, "rejections wait until the next stream is open");
invariant(KEEP_ALIVE_DELAYS_MS.length < KEEP_ALIVES_PER_ADMISSION, "all delays are tried first");
invariant(
  SLOWED.afterReturns < LONG_SAMPLE.returns && LONG_SAMPLE.returns < RETURNS_MAX,
  "returns ascend",
);
invariant(
  2 * Math.max(REOPEN_MS, SLOWED.byMs) < RETURN_MS_MAX.withDeadline,
  "a call that two other members have delayed still returns",
);
invariant(
  RETURNS_MAX * GO_CLIENT.backoffMs.max < Math.min(TIME_LEFT_MS_MIN.usually, SLOWED.byMs),
  "a client with one endpoint is admitted before its deadline, and before slowed calls return",
);
invariant(DEADLINE_TOLERANCE_MS < (RETURNS_MAX / 2) * BACKOFF_MS, "new calls alone admit none");
invariant(
  5 * 2 * RETURNS_MAX < GO_CLIENT.attempts,
  "one of five members admits a call within half of its attempts",
);
