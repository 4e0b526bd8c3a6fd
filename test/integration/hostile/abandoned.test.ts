// SPDX-License-Identifier: Apache-2.0
// @module-tag clients
// Abandoned calls count towards a client's concurrent streams until the server has finished their
// work, and no longer.

import { describe, expect, test } from "vitest";
import {
  AuthService,
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  WatchService,
} from "../../../src/api/gen/etcdserverpb.ts";
import { ElectionService } from "../../../src/api/gen/v3electionpb.ts";
import { LockService } from "../../../src/api/gen/v3lockpb.ts";
import { ErrorCode, FRAME_RST_STREAM } from "../../../src/api/http2/frames.ts";
import {
  frame,
  headers,
  number,
  type RawClient,
  request,
  requestFields,
} from "../../../src/server/h2/testing/raw-client.ts";
import { isThorough, sampleOf } from "../../support/harness/thorough.ts";
import { hostileServer } from "./rig.ts";

const STREAMS_MAX = 20;
/**
 * Longer than the timeout of a proposal that raft has dropped, such as a second concurrent change
 * of members.
 */
const WORK_MS_MAX = 30_000;

const hostile = hostileServer("--max-concurrent-streams", String(STREAMS_MAX));
const reset = (id: number): Buffer => frame(FRAME_RST_STREAM, 0, id, number(8));
const services = [
  ...[KVService, LeaseService, ClusterService, MaintenanceService, AuthService],
  ...[ElectionService, LockService],
];
const all = services.flatMap((service) => Object.values(service).map(({ path }) => path));
/** Changes of the members wait for their timeout, seven seconds each. */
const quick = all.filter((path) => !path.startsWith("/etcdserverpb.Cluster/"));
const paths = isThorough ? all : sampleOf(quick, 3);

/** Whether the client can open the maximum number of streams; one more must always be refused. */
async function hasAllRoom(client: RawClient, firstId: number): Promise<boolean> {
  const ids = Array.from({ length: STREAMS_MAX }, (_, at) => firstId + 2 * at);
  const furtherId = firstId + 2 * STREAMS_MAX;
  const open = (id: number): Buffer => headers(id, requestFields(WatchService.watch.path));
  client.send(...ids.map(open), open(furtherId));
  expect(await client.reset(furtherId)).toBe(ErrorCode.refusedStream);
  client.send(...ids.map(reset));
  return ids.every((id) => client.of(FRAME_RST_STREAM, id).length === 0);
}

describe("calls that are given up at once leave nothing behind", () => {
  test.each(paths)("%s", async (path) => {
    const { rig } = hostile;
    const client = rig.attacker();
    let id = 1;
    // Each method understands one of the two messages.
    for (const message of ["", "\n\u0001r"]) {
      for (let at = 0; at < STREAMS_MAX; at++, id += 2) {
        client.send(request(id, path, message), reset(id));
      }
    }
    const untilMs = performance.now() + WORK_MS_MAX;
    while (!(await hasAllRoom(client, id))) {
      expect(performance.now(), "work that never ends").toBeLessThan(untilMs);
      id += 2 * STREAMS_MAX + 2;
      await rig.expectServed();
    }
  });
});
