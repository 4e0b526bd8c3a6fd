// SPDX-License-Identifier: Apache-2.0
//
// This member's side of a comparison of positions, for its own rounds and for those of its peers.

import { fingerprintOf } from "../../core/archive/index.ts";
import { unlessUnreadable } from "../../core/backend/index.ts";
import {
  type AppliedPosition,
  commonPoint,
  type PositionReport,
  type Sample,
} from "../../core/startup/index.ts";
import type { MemberBase } from "./base.ts";

type Point = Pick<AppliedPosition, "index" | "revision">;

export function positionOf({ backend, engines }: MemberBase): AppliedPosition {
  const index = backend.boundary.consistentIndex;
  return { index, term: engines.raft.termOf(index), revision: engines.store.currentRevision };
}

export function sampleAt({ engines }: MemberBase, { index, revision }: Point): Sample {
  const entry = engines.raft.entryAt(index);
  return {
    entry: entry && fingerprintOf(entry),
    write: unlessUnreadable(() => engines.store.firstRowChecksum(revision)),
  };
}

export function positionReport(base: MemberBase, asked: Point): PositionReport {
  const { loop, storeHealth } = base.member;
  const position = positionOf(base);
  return {
    ...position,
    ...sampleAt(base, commonPoint(position, asked)),
    isLeader: loop.isReadyLeader,
    isServing: base.live.isServing,
    isContradicted: storeHealth.condition.kind === "contradicted",
  };
}
