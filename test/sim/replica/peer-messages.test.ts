// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
// Messages from other members that must not crash the process: false, meaningless, and from
// strangers.

import * as fc from "fast-check";
import { describe, expect, test, vi } from "vitest";
import { PutRequest } from "../../../src/api/gen/etcdserverpb.ts";
import { EMPTY_BYTES } from "../../../src/base/bytes.ts";
import { WireError, WireReader } from "../../../src/base/wire-reader.ts";
import {
  APPEND_THREAD,
  type ConfChange,
  createMessage,
  decodeMessage,
  EMPTY_CONF_STATE,
  encodeConfChange,
  encoded,
  type Message,
  type MessageType,
  MessageType as T,
} from "../../../src/core/raft/index.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import type { SimMember } from "../contracts.ts";
import type { Machine } from "../machine.ts";
import { SilentJudge } from "../silent-judge.ts";
import { Cluster, valueAt } from "../story.ts";

const STRANGER = 99n;
const TICK_MS = 100;
/** The member has done by then what a message makes it do. */
const SETTLED_MS = 5;

/** A member of a cluster of three; the test plays the other two. */
class PlayedGroup {
  readonly #cluster = new Cluster(3, {}, (world) => new SilentJudge(world));
  readonly #machine: Machine;
  readonly #sent: Message[];
  readonly self: bigint;
  readonly peers: readonly bigint[];

  constructor() {
    const [machine, ...others] = this.#cluster.machines;
    if (machine === undefined) throw new Error("a cluster without members");
    this.#machine = machine;
    this.#sent = this.#cluster.keep(() => true);
    this.#cluster.start(machine);
    this.self = machine.id;
    this.peers = others.map(({ id }) => id);
  }

  get peer(): bigint {
    return this.peers[0] ?? 0n;
  }

  get member(): SimMember {
    const { member } = this.#machine;
    if (member === undefined) throw new Error("the member has ended");
    return member;
  }

  get status() {
    return this.member.replica.status;
  }

  get causes(): readonly string[] {
    const { judge } = this.#cluster.world;
    return judge instanceof SilentJudge ? judge.refusals : [];
  }

  /** What the member has sent since the last look. */
  sent(): Message[] {
    return this.#sent.splice(0).filter(({ from }) => from === this.self);
  }

  /** Lets the member do what it has to, or wait for some ticks. */
  settle(ticks = 0): Promise<void> {
    return this.#cluster.run(ticks * TICK_MS + SETTLED_MS);
  }

  deliver(message: Message): void {
    this.#machine.guard(() => this.member.step(message));
  }

  async step(type: MessageType, init: Partial<Message> = {}): Promise<void> {
    const message = { from: this.peer, to: this.self, term: this.status.term, ...init, type };
    this.deliver(createMessage(message));
    await this.settle();
  }

  /** Makes the member leader: the other two vote for it and acknowledge its messages. */
  async lead(): Promise<this> {
    for (let ticks = 0; ticks < 25 && !this.member.replica.isReadyLeader; ticks++) {
      await this.settle(1);
      await this.agree();
    }
    expect(this.member.replica.isReadyLeader).toBe(true);
    return this;
  }

  async agree(): Promise<void> {
    for (let sent = this.sent(); sent.length > 0; sent = this.sent()) {
      for (const message of sent) await this.#answer(message);
    }
  }

  async #answer({ type, to: from, term, index, entries }: Message): Promise<void> {
    if (type === T.MsgPreVote) await this.step(T.MsgPreVoteResp, { from, term });
    else if (type === T.MsgVote) await this.step(T.MsgVoteResp, { from, term });
    else if (type === T.MsgApp) {
      await this.step(T.MsgAppResp, { from, term, index: index + entries.length });
    }
  }

  async follow(): Promise<this> {
    await this.step(T.MsgHeartbeat, { term: 2 });
    expect(this.status.leader).toBe(this.peer);
    return this;
  }

  put(key: string, value: string): Uint8Array {
    const message = PutRequest.encode({ key: Buffer.from(key), value: Buffer.from(value) });
    return this.member.propose("put", message, () => {});
  }

  valueAt(key: string): string | null {
    return valueAt(this.#machine, key);
  }
}

function entry(type: 0 | 1 | 2, data: Uint8Array, index = 0, term = 0) {
  return { type, term, index, data };
}

function confChange(init: Partial<ConfChange>): Uint8Array {
  return encoded(encodeConfChange, { id: 1n, type: 0, nodeId: 5n, context: EMPTY_BYTES, ...init });
}

const GARBAGE = Uint8Array.of(0xff, 0xff, 0xff);

describe("a message is dropped, and told once,", () => {
  const self = new PlayedGroup().self;
  const snapshot = (confState: object, index = 50, term = 2) => ({
    data: EMPTY_BYTES,
    metadata: { confState: { ...EMPTY_CONF_STATE, ...confState }, index, term },
  });
  const cases: [string, string, MessageType, Partial<Message>][] = [
    ["from nobody", "impossible-sender", T.MsgApp, { from: 0n }],
    ["from the member itself", "impossible-sender", T.MsgAppResp, { from: self }],
    ["from its own storage", "impossible-sender", T.MsgStorageAppendResp, { from: APPEND_THREAD }],
    ["for another member", "wrong-addressee", T.MsgHeartbeat, { to: STRANGER }],
    ["that only a shell may say", "local-message", T.MsgHup, {}],
    ["that answers from outside", "peer-not-found", T.MsgAppResp, { from: STRANGER, index: 1 }],
    ["without a term", "no-term", T.MsgApp, { term: 0 }],
    ["of a term without a next one", "counter-too-large", T.MsgVote, { term: 2 ** 53 - 1 }],
    [
      "of an index without a next one",
      "counter-too-large",
      T.MsgApp,
      { index: 2 ** 53 - 1, logTerm: 2 },
    ],
    ["that commits what the log lacks", "commit-beyond-log", T.MsgHeartbeat, { commit: 1000 }],
    [
      "with a gap",
      "malformed-entries",
      T.MsgApp,
      { index: 3, logTerm: 1, entries: [entry(0, EMPTY_BYTES, 9, 2)] },
    ],
    [
      "with an entry of a later term",
      "malformed-entries",
      T.MsgApp,
      { index: 3, logTerm: 1, entries: [entry(0, EMPTY_BYTES, 4, 9)] },
    ],
    ["with a snapshot of nothing", "malformed-snapshot", T.MsgSnap, {}],
    ["with a snapshot of nobody", "malformed-snapshot", T.MsgSnap, { snapshot: snapshot({}) }],
    [
      "with a learner that votes",
      "malformed-snapshot",
      T.MsgSnap,
      { snapshot: snapshot({ voters: [self], learners: [self] }) },
    ],
    [
      "with a snapshot at no position",
      "malformed-snapshot",
      T.MsgSnap,
      { snapshot: snapshot({ voters: [self] }, 0, 0) },
    ],
    ["with a garbled proposal", "malformed-request", T.MsgProp, { entries: [entry(0, GARBAGE)] }],
    [
      "with a request of a later version",
      "malformed-request",
      T.MsgProp,
      { entries: [entry(0, Uint8Array.of(0xfa, 0x7f, 0))] },
    ],
    [
      "with a garbled conf change",
      "malformed-conf-change",
      T.MsgProp,
      { entries: [entry(1, GARBAGE)] },
    ],
    [
      "with a member nobody can read",
      "malformed-conf-change",
      T.MsgProp,
      { entries: [entry(1, confChange({ context: Buffer.from("{") }))] },
    ],
    [
      "with a change of another member than it says",
      "malformed-conf-change",
      T.MsgProp,
      { entries: [entry(1, confChange({ context: Buffer.from('{"id":6}') }))] },
    ],
    [
      "with a joint change",
      "malformed-conf-change",
      T.MsgProp,
      { entries: [entry(2, EMPTY_BYTES)] },
    ],
    [
      "whose entries hold a garbled conf change",
      "malformed-conf-change",
      T.MsgApp,
      { index: 3, logTerm: 1, entries: [entry(1, GARBAGE, 4, 2)] },
    ],
  ];

  test.each(cases)("%s: %s", async (_name, cause, type, init) => {
    const fresh = await new PlayedGroup().follow();
    const before = fresh.status;
    await fresh.step(type, init);
    await fresh.step(type, init);
    expect(fresh.causes).toEqual([cause]);
    expect(fresh.member.replica.counters().messagesRefused).toBe(2);
    expect(fresh.status).toEqual(before);
  });
});

test("what a removed member says is dropped, and told", async () => {
  const group = await new PlayedGroup().lead();
  const removed = group.peers[1] ?? 0n;
  await group.step(T.MsgProp, { entries: [entry(1, confChange({ type: 1, nodeId: removed }))] });
  await group.agree();
  await group.step(T.MsgVote, { from: removed, term: 9 });
  expect(group.causes).toEqual(["removed-member"]);
  expect(group.status.term).toBeLessThan(9);
});

test("a follower's honest proposal passes, of a put and of a member", async () => {
  const group = await new PlayedGroup().lead();
  const member = '{"id":5,"peerURLs":["http://127.0.0.1:9"],"isLearner":true}';
  const change = confChange({ type: 3, context: Buffer.from(member) });
  const { index } = { index: group.member.replica.appliedIndex };
  await group.step(T.MsgProp, { entries: [entry(1, change)] });
  await group.agree();
  expect(group.member.replica.appliedIndex).toBe(index + 1);
  expect(group.member.replica.confState.learners).toEqual([5n]);
  expect(group.causes).toEqual([]);
});

test("an answer to a read that this member never requested is ignored", async () => {
  const group = await new PlayedGroup().follow();
  for (const data of [EMPTY_BYTES, GARBAGE, new Uint8Array(8), new Uint8Array(9)]) {
    await group.step(T.MsgReadIndexResp, { index: 2, entries: [entry(0, data)] });
  }
  const served = vi.fn();
  group.member.read({ serve: served, unserved: () => {} });
  await group.settle();
  expect(served).not.toHaveBeenCalled();
});

test("senders without end are told of up to a limit, then the cause once more", async () => {
  const group = await new PlayedGroup().follow();
  for (let from = 1000n; from < 2000n; from++) await group.step(T.MsgAppResp, { from, index: 1 });
  expect(group.member.replica.counters().messagesRefused).toBe(1000);
  expect(group.causes.length).toBe(257);
});

/** Messages of every type, with plausible and absurd values. */
function messages(group: PlayedGroup): fc.Arbitrary<Message> {
  const small = fc.integer({ min: 0, max: 12 });
  const counter = fc.oneof({ weight: 9, arbitrary: small }, fc.maxSafeNat());
  const put = Buffer.from("2200", "hex");
  const bytes = fc.oneof(fc.constant(EMPTY_BYTES), fc.uint8Array({ maxLength: 12 }));
  const change = fc
    .record({
      type: fc.constantFrom(0, 1, 2, 3),
      nodeId: fc.constantFrom(0n, 5n, ...group.peers),
      context: bytes,
    })
    .map((init) => confChange(init as Partial<ConfChange>));
  const idList = fc.array(fc.constantFrom(0n, 5n, group.self, ...group.peers), { maxLength: 3 });
  // Normal entries from a leader must be valid: members apply them without validation.
  const appended = fc.record({
    type: fc.constantFrom(0 as const),
    term: counter,
    index: counter,
    data: fc.constantFrom(EMPTY_BYTES, put),
  });
  const proposed = fc.record({
    type: fc.constantFrom(0 as const, 1 as const, 2 as const),
    term: counter,
    index: counter,
    data: fc.oneof(bytes, change, fc.constant(put)),
  });
  return fc
    .record({
      type: fc.constantFrom(...Object.values(T)),
      from: fc.constantFrom(
        0n,
        group.self,
        STRANGER,
        APPEND_THREAD,
        ...group.peers,
        ...group.peers,
      ),
      to: fc.constantFrom(group.self, group.self, group.self, STRANGER),
      term: counter,
      logTerm: counter,
      index: counter,
      commit: counter,
      vote: fc.constantFrom(0n, ...group.peers),
      reject: fc.boolean(),
      rejectHint: counter,
      context: fc.option(bytes, { nil: undefined }),
      appended: fc.array(appended, { maxLength: 3 }),
      proposed: fc.array(proposed, { maxLength: 3 }),
      confState: fc.record({
        voters: fc.constant([]),
        learners: idList,
        votersOutgoing: idList,
        learnersNext: idList,
        autoLeave: fc.boolean(),
      }),
    })
    .map(({ appended, proposed, confState, ...init }) => {
      const entries = init.type === T.MsgApp ? appended : proposed;
      const metadata = { confState, index: init.index, term: init.logTerm };
      const snapshot = init.type === T.MsgSnap ? { data: EMPTY_BYTES, metadata } : undefined;
      return createMessage({ ...init, entries, snapshot });
    });
}

test.each(["leader", "follower", "candidate"])("no messages end a %s", async (role) => {
  const template = new PlayedGroup();
  await fc.assert(
    fc.property(fc.array(messages(template), { maxLength: 40 }), async (list) => {
      const group = new PlayedGroup();
      if (role === "leader") await group.lead();
      else if (role === "follower") await group.follow();
      let { commit, term } = group.status;
      for (const message of list) {
        group.deliver(message);
        await group.settle(1);
        const { status } = group;
        expect(status.commit).toBeGreaterThanOrEqual(commit);
        expect(status.term).toBeGreaterThanOrEqual(term);
        ({ commit, term } = status);
      }
    }),
    { numRuns: isThorough ? 150 : 60 },
  );
});

test("bytes of any kind decode to a message that is handled, or are refused by the decoder", async () => {
  const group = await new PlayedGroup().follow();
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), async (data) => {
      try {
        const message = decodeMessage(new WireReader(data));
        // The random entries could not come from a leader.
        if (message.type !== T.MsgApp) group.deliver(message);
      } catch (error) {
        expect(error).toBeInstanceOf(WireError);
      }
      await group.settle();
    }),
    { numRuns: 2000 },
  );
});
