// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { TimesRequest, TimesResponse } from "../../api/gen/etcdx.ts";
import { GrpcCode } from "../../api/rpc-errors.ts";
import { localTime } from "../../base/local-time.ts";
import { type Client, RpcError } from "../../client/index.ts";
import { RevisionTimes } from "./revision-times.ts";

type Member = Pick<Client, "call">;

/** A member that has received each revision `delay` ms after second 1000 times its number. */
function member(firstRevision: number, delay = 0, asked: number[] = []): Member {
  const call = async (_: unknown, init: object): Promise<TimesResponse> => {
    const { revisions, timesMs } = TimesRequest.create(init);
    asked.push(revisions.length);
    const sinceMs = firstRevision * 1000;
    return TimesResponse.create({
      timesMs: revisions.map((each) => (each < firstRevision ? 0 : each * 1000 + delay)),
      revisions: timesMs.map((ms) => (ms < sinceMs ? 0 : Math.floor((ms - delay) / 1000))),
      sinceMs,
    });
  };
  return { call: call as Client["call"] };
}

function failing(code: number, text: string, asked: number[] = []): Member {
  const call = (): Promise<never> => {
    asked.push(1);
    return Promise.reject(new RpcError(code, text));
  };
  return { call };
}

const goEtcd = failing(GrpcCode.unimplemented, "unknown service etcdx.Activity");

test("members complete each other, and the first to know a revision is right", async () => {
  const times = new RevisionTimes([goEtcd, member(5), member(2, 3000)]);
  expect(await times.of([1, 2, 5])).toEqual([0, 5000, 5000]);
  expect((await times.revisionsAt(9000, "")).revision).toBe(9);
});

test("long lists are asked for in parts, and a member that cannot tell is asked once", async () => {
  const [parts, failures]: [number[], number[]] = [[], []];
  const dead = failing(GrpcCode.unavailable, "connection refused", failures);
  const times = new RevisionTimes([member(1, 0, parts), dead]);
  const revisions = Array.from({ length: 2500 }, (_, at) => at + 1);
  expect(await times.of(revisions)).toEqual(revisions.map((each) => each * 1000));
  expect([parts, failures]).toEqual([[1000, 1000, 500], [1]]);
});

test("an unknown time has its reason", async () => {
  const dead = failing(GrpcCode.unavailable, "connection refused");
  const reasonOf = (...members: Member[]) =>
    expect(new RevisionTimes(members).revisionsAt(3000, "--from-rev REVISION or --snapshot FILE"))
      .rejects;
  await reasonOf(goEtcd, member(5), member(7)).toThrow(`only since ${localTime(5000)}; use --from`);
  await reasonOf(goEtcd).toThrow("Go etcd does not keep the times of revisions; use --from-rev");
  await reasonOf(goEtcd, dead).toThrow("connection refused");
});
