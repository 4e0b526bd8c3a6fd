// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { TxnRequest } from "../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import { binaryString } from "../../base/binary-string.ts";
import { type Client, RpcError } from "../../client/index.ts";
import type { Step } from "./step.ts";
import { LEASE_DENIED, writePlan } from "./write-plan.ts";

function restoring(name: string, action: Step["action"] = "restore"): Step {
  const before = { value: Uint8Array.of(1), lease: 5n };
  return {
    name,
    before,
    modRevision: 0,
    staysDeleted: false,
    mistakeRevision: 3,
    action,
    reason: undefined,
  };
}

async function written(
  steps: readonly Step[],
  respond: (name: string) => boolean,
  found: object[] = [],
  signal?: AbortSignal,
) {
  const names: string[] = [];
  const call = async (_: unknown, { compare: [guard] }: TxnRequest) => {
    names.push(binaryString(guard?.key ?? new Uint8Array()));
    return {
      succeeded: respond(names.at(-1) ?? ""),
      header: { revision: names.length },
      responses: [{ responseRange: { kvs: found } }],
    };
  };
  const client = { call } as Pick<Client, "call">;
  const { steps: results, failure } = await writePlan(client, steps, () => ({}), signal);
  return { names, results, failure };
}

test("only the plan's writes are sent, in their rounds, and a replaced key twice", async () => {
  const [address, service] = ["/registry/ipaddresses/10.0.0.1", "/registry/services/specs/a/b"];
  const steps = [
    { ...restoring(address), round: 1 },
    restoring("/kept", "keep"),
    { ...restoring(service), isReplaced: true },
  ];
  expect((await written(steps, () => true)).names).toEqual([service, service, address]);
});

test("a key that cannot be written does not stop the others", async () => {
  const failures = { "/denied": rpcErrors.permissionDenied, "/expired": rpcErrors.leaseNotFound };
  const steps = ["/changed", "/denied", "/expired", "/fine"].map((name) => restoring(name));
  const { results } = await written(steps, (name) => {
    const failure = failures[name as keyof typeof failures];
    if (failure !== undefined) throw new RpcError(failure.code, failure.message);
    return name === "/fine";
  });
  expect(results.map(({ action, reason }) => `${action}: ${reason}`)).toEqual([
    "keep: changed just now",
    `skip: ${LEASE_DENIED}`,
    "skip: its lease has expired",
    "restore: undefined",
  ]);
});

test.each([
  { value: 1, lease: 5n, result: { action: "restore", revisions: [9] } },
  { value: 2, lease: 5n, result: { action: "keep", revisions: [] } },
  { value: 1, lease: 6n, result: { action: "keep", revisions: [] } },
])("a key that has got $value with lease $lease meanwhile is a $result.action", async (sample) => {
  const found = { value: Uint8Array.of(sample.value), lease: sample.lease, modRevision: 9 };
  const { results } = await written([restoring("/a")], () => false, [found]);
  expect(results).toMatchObject([sample.result]);
});

test.each(["an error", "a signal"])("after %s, the written revisions are known", async (end) => {
  const [stop, cause] = [new AbortController(), new Error(end)];
  const steps = ["/a", "/b", "/c"].map((name, round) => ({ ...restoring(name), round }));
  const respond = (name: string): boolean => {
    if (name === "/b") throw cause;
    if (end === "a signal") stop.abort(cause);
    return true;
  };
  const { results, failure } = await written(steps, respond, [], stop.signal);
  expect([results.flatMap((step) => step.revisions ?? []), failure]).toEqual([[1], { cause }]);
});
