// SPDX-License-Identifier: Apache-2.0
//
// `/members/position`: how far a member has applied, with checksums that let another member compare itself.

import type { AppliedPosition, PositionReport } from "../../core/startup/index.ts";
import { allowOnly, type Http1Endpoint, respond, respondError } from "../http/index.ts";
import { hexId, type PeerIdentity, parseHexId } from "./headers.ts";

export const POSITION_PATH = "/members/position";

export type AskedPosition = Pick<AppliedPosition, "index" | "revision">;
type Asker = Pick<PeerIdentity, "clusterId" | "memberId">;

export interface PositionRouteOptions {
  readonly clusterId: bigint;
  readonly isMember: (id: bigint) => boolean;
  readonly report: (asked: AskedPosition) => PositionReport;
}

export function positionPath({ clusterId, memberId }: Asker, { index, revision }: AskedPosition) {
  return `${POSITION_PATH}?cluster=${hexId(clusterId)}&member=${hexId(memberId)}&index=${index}&revision=${revision}`;
}

export function positionRoute({
  clusterId,
  isMember,
  report,
}: PositionRouteOptions): Http1Endpoint {
  return (request, response, query) => {
    if (!allowOnly("GET", request, response)) return;
    const [cluster, member = 0n] = ["cluster", "member"].map((name) =>
      parseHexId(query.get(name) ?? undefined),
    );
    // A forced cluster keeps its ID, but its log says nothing about the members that it has removed.
    if (cluster !== clusterId || !isMember(member))
      return respondError(response, 412, "the sender is no member of this cluster");
    const asked = { index: Number(query.get("index")), revision: Number(query.get("revision")) };
    if (!Object.values(asked).every((each) => Number.isSafeInteger(each) && each >= 0))
      return respondError(response, 400, "index and revision must be whole numbers");
    respond(response, 200, "application/json", JSON.stringify(report(asked)));
  };
}

/** Undefined for a response that is no report. */
export function decodePositionReport(body: string): PositionReport | undefined {
  const report: PositionReport = JSON.parse(body);
  return [report.index, report.term, report.revision].every(Number.isSafeInteger)
    ? report
    : undefined;
}
