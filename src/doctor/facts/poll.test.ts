// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, onTestFinished, test } from "vitest";
import { type Failure, FakeServer } from "../../../test/integration/commands/fake-server.ts";
import { ClusterService, MaintenanceService } from "../../api/gen/etcdserverpb.ts";
import { GrpcCode, rpcErrors } from "../../api/rpc-errors.ts";
import { ClusterState } from "./cluster-state.ts";
import { Poll } from "./poll.ts";

const CLUSTER_ID = 7n;
const statusOf = (memberId: bigint, clusterId = CLUSTER_ID) => ({
  header: { clusterId, memberId },
  leader: 1n,
});
const failureOf = ({ code, message }: { code: number; message: string }): Failure => ({
  code,
  details: message,
});

const RESPONSES = {
  n1: statusOf(1n),
  n2: statusOf(2n),
  // A restored cluster can have the same member IDs.
  foreign: statusOf(2n, 8n),
  error: { code: GrpcCode.internal, details: "broken" },
  denied: failureOf(rpcErrors.permissionDenied),
  corrupt: failureOf(rpcErrors.corrupt),
};
type Step = keyof typeof RESPONSES | "silent" | "closed";

/** Two members without metrics. The address of n1 is given, and always responds. */
async function start(isSecondGiven: boolean) {
  const servers = [await FakeServer.start(), await FakeServer.start()] as const;
  const members = servers.map(({ endpoint }, at) => {
    return { ID: BigInt(at + 1), name: `n${at + 1}`, clientURLs: [`http://${endpoint}`] };
  });
  for (const server of servers) {
    server.answer(ClusterService.memberList, { header: { clusterId: CLUSTER_ID }, members });
    server.answer(MaintenanceService.status, RESPONSES.n1);
    onTestFinished(() => server.stop());
  }
  const state = new ClusterState(0);
  const endpoints = servers.slice(0, isSecondGiven ? 2 : 1).map(({ endpoint }) => endpoint);
  const poll = new Poll(state, { endpoints }, { metricsEndpoints: [], hashLimits: undefined });
  onTestFinished(() => poll.close());
  return { servers, state, poll };
}

test.each<[address: string, steps: Step[], presences: string[], failure?: string]>([
  ["given", ["n2", "error", "n2"], ["up", "down", "up"]],
  ["given", ["error"], ["down"]],
  ["given", ["n2", "silent"], ["up", "down"], "timeout"],
  ["given", ["closed"], ["down"]],
  ["given", ["corrupt"], ["down"], "rejection"],
  ["given", ["foreign", "n2", "foreign"], ["down", "up", "down"]],
  ["given", ["n2", "n1", "n2"], ["up", "unreachable", "up"]],
  ["given", ["denied", "n2"], ["unknown", "up"]],
  ["given", ["n2", "denied"], ["up", "up"], "rejection"],
  ["advertised", ["error", "n2", "error"], ["unreachable", "up", "down"]],
  ["advertised", ["foreign"], ["unreachable"]],
])(
  "if the %s address of n2 responds with %j, n2 is %j",
  async (address, steps, presences, failure = undefined) => {
    const { servers, state, poll } = await start(address === "given");
    for (const [at, step] of steps.entries()) {
      if (step === "closed") servers[1].stop();
      else if (step === "silent") servers[1].ignore(MaintenanceService.status);
      else servers[1].answer(MaintenanceService.status, RESPONSES[step]);
      await poll.round({ isPatient: true });
      expect(state.members.map(({ presence }) => presence)).toEqual(["up", presences[at]]);
      for (const { id, hasAnswered } of state.members)
        expect(hasAnswered === true).toBe(poll.clientOf(id) !== undefined);
    }
    expect(state.endpoints[1]).toMatchObject({
      advertiser: "2",
      isGiven: address === "given",
      failure,
    });
  },
);

test("terms are counted from a first round that has no leader", async () => {
  const { servers, state, poll } = await start(false);
  for (const raft of [
    { leader: 0n, raftTerm: 5 },
    { leader: 1n, raftTerm: 8 },
  ]) {
    for (const server of servers)
      server.answer(MaintenanceService.status, { ...RESPONSES.n1, ...raft });
    await poll.round({ isPatient: true });
  }
  expect(state.newTerms).toBe(3);
});
