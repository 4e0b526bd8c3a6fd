// SPDX-License-Identifier: Apache-2.0
//
// The promotion of a learner at the peer port, which any member asks the leader for.

import type { IncomingMessage } from "node:http";
import { type RpcError, rpcErrors } from "../../api/rpc-errors.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { encodeMember } from "../../core/membership/index.ts";
import type { Access, MembersOutcome } from "../grpc/index.ts";
import { allowOnly, type Http1Endpoint, respond, respondError } from "../http/index.ts";
import { CLUSTER_ID_HEADER, hexId, type PeerIdentity } from "./headers.ts";
import type { PeerAnswer } from "./peer-request.ts";
import { decodeMembers } from "./remote-cluster.ts";

const CALLER = "peers/promotion.ts";

/** Covers all paths below it: the ID follows in decimal. */
export const PROMOTE_PATH = "/members/promote/";

/** How etcd's peer port reports the errors of a promotion. */
const refusals: readonly { error: RpcError; status: number; text: string }[] = [
  { error: rpcErrors.memberNotFound, status: 404, text: "membership: ID not found" },
  {
    error: rpcErrors.memberNotLearner,
    status: 412,
    text: "membership: can only promote a learner member",
  },
  {
    error: rpcErrors.learnerNotReady,
    status: 412,
    text: "etcdserver: can only promote a learner member which is in sync with leader",
  },
];

/**
 * etcd responds to rejected credentials with a bare status 500, and the forwarding member retries
 * until its client times out. This header adds the cause, so that the client can log in again.
 */
const AUTH_ERROR_HEADER = "x-etcdx-auth-error";
const authErrors: readonly RpcError[] = [
  rpcErrors.invalidAuthToken,
  rpcErrors.permissionDenied,
  rpcErrors.userEmpty,
  rpcErrors.userNotFound,
];
const INTERNAL_ERROR = '{"message":"Internal Server Error"}';
/** Requests that wait until their token can be checked; further ones are checked immediately. */
const WAITING_MAX = 16;

export interface PromoteRouteOptions {
  readonly own: PeerIdentity;
  readonly access: Pick<Access, "isEnabled" | "judged" | "refusal">;
  /** Returns undefined where another member leads. */
  readonly promoteHere: (id: bigint) => Promise<MembersOutcome | undefined>;
  readonly logger: Logger;
}

/** `/members/promote/<id>`. With authentication enabled it needs an administrator's token. */
export function promoteRoute(options: PromoteRouteOptions): Http1Endpoint {
  const { own, access, promoteHere, logger } = options;
  let waiting = 0;
  const authError = async ({ headers }: IncomingMessage): Promise<RpcError | undefined> => {
    // A peer certificate identifies no user.
    const get = (name: string) => (name === "authorization" ? headers.authorization : undefined);
    const caller = { metadata: { get } };
    if (access.isEnabled && waiting < WAITING_MAX) {
      waiting++;
      await Promise.allSettled([access.judged(caller)]);
      waiting--;
    }
    return access.refusal(caller, "root");
  };
  return async (request, response) => {
    if (!allowOnly("POST", request, response)) return;
    response.setHeader(CLUSTER_ID_HEADER, hexId(own.clusterId));
    const digits = (request.url ?? "").slice(PROMOTE_PATH.length);
    if (!/^\d{1,20}$/.test(digits) || BigInt(digits) >= 1n << 64n) {
      return respondError(response, 404, `member ${digits} not found in cluster`);
    }
    const id = BigInt(digits);
    const denied = await authError(request);
    if (denied !== undefined) response.setHeader(AUTH_ERROR_HEADER, denied.message);
    const outcome: MembersOutcome | undefined =
      denied === undefined ? await promoteHere(id) : { kind: "refused", error: denied };
    if (outcome?.kind === "members") {
      const text = `[${outcome.members.map(encodeMember).join(",")}]\n`;
      return respond(response, 200, "application/json", text);
    }
    const refusal = refusals.find(({ error }) => error === outcome?.error);
    logger.log("warn", CALLER, "failed to promote a member", {
      "member-id": hexId(id),
      error: refusal?.text ?? (outcome?.error ?? rpcErrors.notLeader).message,
      "remote-addr": request.socket.remoteAddress,
    });
    if (refusal !== undefined) return respondError(response, refusal.status, refusal.text);
    respond(response, 500, "application/json", INTERNAL_ERROR);
  };
}

/** Undefined if the member that responded does not lead. May throw. */
export function promotionOutcome({
  status,
  headers,
  body,
}: PeerAnswer): MembersOutcome | undefined {
  const text = body.toString();
  if (status === 200) return { kind: "members", members: decodeMembers(text) };
  const error =
    refusals.find((each) => each.text === text.trim())?.error ??
    authErrors.find(({ message }) => message === headers[AUTH_ERROR_HEADER]);
  return error && { kind: "refused", error };
}
