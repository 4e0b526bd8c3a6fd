// SPDX-License-Identifier: Apache-2.0

import type { ServerResponse } from "node:http";
import { LeaseKeepAliveRequest, LeaseKeepAliveResponse } from "../../api/gen/etcdserverpb.ts";
import { LeaseInternalRequest, LeaseInternalResponse } from "../../api/gen/leasepb.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import { type LeaseRenewals, leaseTimeToLive, refusalStatus } from "../grpc/index.ts";
import { type Http1Endpoint, respond, respondError } from "../http/index.ts";
import type { ReplicaLoop } from "../replica/index.ts";
import { LEASES_INTERNAL_PATH, LEASES_PATH } from "./leader-client.ts";
import { readRequestBody } from "./read-request-body.ts";
import type { PeerPaths } from "./server.ts";

const PROTOBUF = "application/protobuf";

export interface LeaseRouteOptions {
  readonly loop: ReplicaLoop;
  readonly clock: Clock;
  readonly renewals: LeaseRenewals;
}

/** The leader's responses about leases, whose time only it measures. */
export function leaseRoutes(options: LeaseRouteOptions): PeerPaths {
  return new Map([
    [LEASES_PATH, leaseRoute(options, renew)],
    [LEASES_INTERNAL_PATH, leaseRoute(options, timeToLive)],
  ]);
}

type LeaseHandler = (
  options: LeaseRouteOptions,
  body: Buffer,
  response: ServerResponse,
) => Promise<void>;

/** What all requests about leases have in common; the handler gets a body within the limit. */
function leaseRoute(options: LeaseRouteOptions, handle: LeaseHandler): Http1Endpoint {
  return async (request, response) => {
    if (request.method !== "POST") return respondError(response, 405, "Method Not Allowed");
    const body = await readRequestBody(request, response);
    if (body === undefined) return;
    try {
      await handle(options, body, response);
    } catch {
      respondError(response, 400, "error unmarshalling request");
    }
  };
}

function renew(
  { renewals }: LeaseRouteOptions,
  body: Uint8Array,
  response: ServerResponse,
): Promise<void> {
  const { ID } = LeaseKeepAliveRequest.decode(body);
  return new Promise((resolve) => {
    renewals.renew(ID, {
      get isOver() {
        return response.destroyed;
      },
      renewed: (TTL) => {
        if (TTL === 0) respondError(response, 404, "lease not found");
        else respond(response, 200, PROTOBUF, LeaseKeepAliveResponse.encode({ ID, TTL }));
        resolve();
      },
      failed: ({ message }) => {
        respondError(response, 400, message);
        resolve();
      },
    });
    response.once("close", resolve);
  });
}

function timeToLive(
  { loop, clock }: LeaseRouteOptions,
  body: Uint8Array,
  response: ServerResponse,
): Promise<void> {
  const { LeaseTimeToLiveRequest: asked } = LeaseInternalRequest.decode(body);
  const { ID = 0n, keys = false } = asked ?? {};
  return new Promise((resolve) => {
    loop.read({
      serve: () => {
        const found = leaseTimeToLive(loop, clock, ID, keys);
        if (!loop.leases.isPrimary) respondError(response, 500, "not a primary lessor");
        else if (found === undefined) respondError(response, 404, "lease not found");
        else {
          const answer = { LeaseTimeToLiveResponse: { ...found, header: {} } };
          respond(response, 200, PROTOBUF, LeaseInternalResponse.encode(answer));
        }
        resolve();
      },
      unserved: (reason) => {
        respondError(response, 500, refusalStatus[reason].message);
        resolve();
      },
    });
  });
}
