// SPDX-License-Identifier: Apache-2.0
//
// Before a member sends its state, it asks in which form the other one keeps its store. If the
// response is its own form, it sends the store's pages; otherwise etcd's database, which every member
// understands. Go etcd knows no such path.

import { PAGE_FORMAT } from "../../../core/backend/index.ts";
import type { Http1Endpoint } from "../../http/index.ts";
import { respond } from "../../http/index.ts";
import { type PeerIdentity, requestHeaders } from "../headers.ts";
import type { PeerClient } from "../peer-request.ts";
import type { RaftRoutes } from "../raft-routes.ts";

export const PAGE_FORMAT_PATH = "/raft/snapshot/image-form";
/** In a request with a state: the form of its pages; absent for a database. */
export const PAGE_FORMAT_HEADER = "X-Etcdx-Image-Form";
const ANSWER_MS_MAX = 2000;

export function pageFormatRoute(routes: RaftRoutes): Http1Endpoint {
  return (request, response) => {
    if (routes.admits("GET", request, response)) respond(response, 200, "text/plain", PAGE_FORMAT);
  };
}

/** Whether the member can use the pages of this member's store. */
export async function takesPageSnapshots(
  client: PeerClient,
  own: PeerIdentity,
  url: string,
  signal: AbortSignal,
): Promise<boolean> {
  const headers = requestHeaders(own);
  const request = { url, path: PAGE_FORMAT_PATH, method: "GET", headers, signal } as const;
  try {
    const { status, body } = await client.ask({ ...request, timeoutMs: ANSWER_MS_MAX });
    return status === 200 && body.toString() === PAGE_FORMAT;
  } catch {
    return false;
  }
}
