// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { beforeEach, expect, test } from "vitest";
import {
  type CampaignResponse,
  ElectionService,
  type LeaderKey,
  type LeaderResponse,
} from "../../../../src/api/gen/v3electionpb.ts";
import type { Init } from "../../../../src/api/message-codec.ts";
import { grant, revoke, revokeAll, timeToLive } from "../subjects/leases.ts";
import { expectPastDeadline, expectRefusal, refusal } from "../subjects/refusal.ts";
import { bytes, text } from "../subjects/requests.ts";
import { type Store, sharedStore } from "../subjects/store.ts";
import { describeCases } from "../subjects/subject.ts";
import { untilKeys } from "../subjects/waiting-keys.ts";

describeCases("elections", () => {
  const store = sharedStore();
  beforeEach(async () => {
    await revokeAll(store());
    for (const id of [0xabcn, 2n, 3n]) await grant(store(), 100, id);
  });

  const campaign = (lease: bigint, value = "v", name = "foo"): Promise<CampaignResponse> =>
    store().client.unary(ElectionService.campaign, {
      name: bytes(name),
      value: bytes(value),
      lease,
    });
  const resign = (leader: Init<LeaderKey> | undefined) =>
    store().client.unary(ElectionService.resign, { leader });
  const proclaim = (leader: Init<LeaderKey> | undefined, value: string) =>
    store().client.unary(ElectionService.proclaim, { leader, value: bytes(value) });
  const leads = async (name = "foo"): Promise<string | undefined> => {
    const { kv } = await store().client.unary(ElectionService.leader, { name: bytes(name) });
    return text(kv?.value);
  };

  test("S-435 the first candidate leads at once, with a key of its lease", async () => {
    const { leader, header } = await campaign(0xabcn, "abc");
    const rev = header?.revision;
    expect([text(leader?.name), text(leader?.key)]).toEqual(["foo", "foo/abc"]);
    expect(leader).toMatchObject({ rev, lease: 0xabcn });
    expect(await store().get("foo/abc")).toMatchObject({ value: "abc", createRevision: rev });
  });

  test("S-436 a second candidate waits until the first has resigned", async () => {
    const first = await campaign(2n);
    const second = campaign(3n);
    await untilKeys(store(), "foo/", 2);
    await resign(first.leader);
    expect((await second).header?.revision).toBeGreaterThan(first.header?.revision ?? 0);
  });

  test("S-437 leaders follow in the order in which they came", async () => {
    const first = await campaign(0xabcn, "1");
    const second = campaign(2n, "2");
    await untilKeys(store(), "foo/", 2);
    const third = campaign(3n, "3");
    await untilKeys(store(), "foo/", 3);
    expect(await leads()).toBe("1");
    await resign(first.leader);
    const { leader } = await second;
    expect(await leads()).toBe("2");
    await resign(leader);
    await third;
    expect(await leads()).toBe("3");
  });

  test("S-438 a candidate that leaves takes its key away", async () => {
    await campaign(2n);
    const request = { name: bytes("foo"), lease: 3n };
    const late = store().client.unary(ElectionService.campaign, request, { deadlineMs: 300 });
    await expectPastDeadline(late);
    await untilKeys(store(), "foo/", 1);
  });

  test("S-439 the oldest candidate is the leader", async () => {
    await store().put("foo/b", "old");
    await store().put("foo/a", "new");
    expect(await leads()).toBe("old");
  });

  test("S-440 without candidates there is no leader", () =>
    expectRefusal(leads(), refusal("UNKNOWN", "election: no leader")));

  test("S-441 a leader proclaims another value, and stays", async () => {
    const { leader } = await campaign(2n, "old");
    await proclaim(leader, "new");
    expect(await store().get("foo/2")).toMatchObject({ value: "new", createRevision: leader?.rev });
    await expectRefusal(
      proclaim({ ...leader, rev: 1 }, "x"),
      refusal("UNKNOWN", "election: not leader"),
    );
  });

  test("S-442 a call of the leader names the leader", async () => {
    const wanted = refusal("UNKNOWN", '"leader" field must be provided');
    await expectRefusal(proclaim(undefined, "x"), wanted);
    await expectRefusal(resign(undefined), wanted);
  });

  test("S-443 who leads no more resigns without effect", async () => {
    const { leader } = await campaign(2n);
    await resign(leader);
    await campaign(2n);
    await resign(leader);
    expect(await leads()).toBe("v");
  });

  test("S-444 an observer hears nothing until somebody leads, then all in order", async () => {
    const observer = observe(store());
    const { leader } = await campaign(2n, "1");
    expect(await observer.next()).toBe("1");
    await proclaim(leader, "2");
    expect(await observer.next()).toBe("2");
    await resign(leader);
    await campaign(3n, "3");
    expect(await observer.next()).toBe("3");
    observer.close();
  });

  test("S-444 an observer hears only the new value of a repeated campaign", async () => {
    await campaign(2n, "1");
    const observer = observe(store());
    expect(await observer.next()).toBe("1");
    await campaign(2n, "2");
    expect(await observer.next()).toBe("2");
    observer.close();
  });

  test("S-445 an observer first hears who leads", async () => {
    await campaign(2n, "1");
    const observer = observe(store());
    expect(await observer.next()).toBe("1");
    observer.close();
  });

  test("S-446 who has no lease gets one of 60 seconds", async () => {
    const { leader } = await campaign(0n);
    expect(await timeToLive(store(), leader?.lease ?? 0n)).toMatchObject({ grantedTTL: 60 });
  });

  test("S-447 the next one leads when the lease of the first ends", async () => {
    await campaign(2n, "1");
    const second = campaign(3n, "2");
    await untilKeys(store(), "foo/", 2);
    await revoke(store(), 2n);
    await second;
    expect(await leads()).toBe("2");
  });

  test("S-448 a name that begins like another one is another election", async () => {
    await campaign(2n, "1", "foobar");
    await campaign(3n, "2");
    expect([await leads("foobar"), await leads()]).toEqual(["1", "2"]);
  });

  test("S-449 a key with the bare name has no part in it", async () => {
    await store().put("foo", "v");
    await campaign(3n, "2");
    expect(await leads()).toBe("2");
  });
});

interface Observer {
  next(): Promise<string | undefined>;
  close(): void;
}

function observe(store: Store): Observer {
  const stream = store.client.serverStream(ElectionService.observe, { name: bytes("foo") });
  stream.on("error", () => {
    // The error of the cancelled stream.
  });
  const answers: AsyncIterator<LeaderResponse> = stream[Symbol.asyncIterator]();
  return {
    next: async () => text((await answers.next()).value.kv?.value),
    close: () => stream.cancel(),
  };
}
