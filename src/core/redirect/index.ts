// SPDX-License-Identifier: Apache-2.0

/**
 * Which calls a member rejects while it redirects its clients, and when (ADR 75).
 * `core/replica/serving-state.ts` decides whether it redirects, and `server/grpc/redirect` carries that out.
 *
 * - `limits.ts`: the constants of all three.
 * - `redirected-clients.ts`: what the member learns during one fault.
 * - `redirected-connection.ts`, `sample.ts`: whether a connection has another member.
 * - `stream-wait.ts`: the delays that let a stream leave this member after "no leader".
 *
 * Admitting a call is always safe: it then waits as without `--redirect-clients`.
 */
export {
  DOUBT_TICKS_MIN,
  DOUBT_TIMEOUTS,
  HELD_BYTES_MAX,
  HELD_MAX,
  HOLD_TIMEOUTS,
  ISOLATED_TIMEOUTS,
  RECOVERY_TIMEOUTS,
  REPORT_TIMEOUTS,
  VOTERS_MIN,
} from "./limits.ts";
export { RedirectedClients } from "./redirected-clients.ts";
