// SPDX-License-Identifier: Apache-2.0
// @module-tag clients
// The same random requests for etcd and for us: every answer, event and hash must be the same.

import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { AuthService } from "../../../src/api/gen/etcdserverpb.ts";
import { Store } from "../../integration/conformance/subjects/store.ts";
import { describeCases, subjectCommand } from "../../integration/conformance/subjects/subject.ts";
import { WatchStream } from "../../integration/conformance/subjects/watch-stream.ts";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import { genuineCommand } from "../../support/harness/server-command.ts";
import { call, type RandomCall, RandomRequests } from "./random-requests.ts";

const ROUNDS = 25;
const REQUESTS_PER_ROUND = 100;
const WATCHERS = 8;
const EVENTS_WAIT_MS = 10_000;
const USERS = ["u1", "u2", "u3", "u4"];
const ROLES = ["r1", "r2", "r3", "r4"];
const PASSWORD = "p";
const RIGHTS_ROUNDS = 50;
const REQUESTS_PER_RIGHTS = 30;
/** Fields in which two servers differ, or which depend on the time. */
const OWN_FIELDS = new Set(["clusterId", "memberId", "raftTerm", "TTL"]);

/** Genuine etcd, and the server under test. */
let stores: readonly Store[] = [];

/** A message as text: bytes one by one, in fields that servers have in common. */
function textOf(message: unknown): string {
  return JSON.stringify(message, (name, value) => {
    if (OWN_FIELDS.has(name)) return undefined;
    if (typeof value === "bigint") return value.toString();
    if (value?.type === "Buffer") return Buffer.from(value.data).toString("latin1");
    if (value instanceof Uint8Array) return Buffer.from(value).toString("latin1");
    // The keys of a lease come in any order.
    return name === "keys" && Array.isArray(value) ? value.map(textOf).sort() : value;
  });
}

/** Sends a call to both; with tokens, one for each, as a user. */
async function sameAnswer(
  { method, request }: RandomCall,
  tokens?: readonly string[],
): Promise<string> {
  const answers = stores.map(({ client }, at) => {
    const token = tokens?.[at];
    const options = token === undefined ? {} : { metadata: { token } };
    return client.unary(method, request, options).then(textOf, String);
  });
  const [theirs = "", ours] = await Promise.all(answers);
  expect(ours, `${method.path} ${textOf(request)}`).toBe(theirs);
  return theirs;
}

async function ask(
  requests: RandomRequests,
  count: number,
  tokens?: () => readonly string[],
): Promise<void> {
  for (let asked = 0; asked < count; asked++) {
    const answer = await sameAnswer(requests.next(), tokens?.());
    const revision = /^{"header":{"revision":(\d+)/.exec(answer)?.[1];
    if (revision !== undefined) requests.revision = Number(revision);
  }
}

/** What each watcher was told, however many events came together. */
function toldOf(watch: WatchStream): ReadonlyMap<bigint, readonly string[]> {
  const told = new Map<bigint, string[]>();
  for (const answer of watch.received) {
    const { watchId, events, created, canceled, cancelReason, compactRevision } = answer;
    const lines = told.get(watchId) ?? [];
    lines.push(...events.map(textOf));
    if (created) lines.push("created");
    if (canceled) lines.push(`canceled: ${cancelReason} ${compactRevision}`);
    told.set(watchId, lines);
  }
  return told;
}

async function playRound(requests: RandomRequests): Promise<void> {
  const watches = stores.map(({ client }) => new WatchStream(client));
  for (let id = 1n; id <= WATCHERS; id++) {
    const createRequest = requests.watch(id);
    for (const watch of watches) {
      watch.send({ createRequest });
      // What follows must find the watcher. Events of earlier ones may come first.
      while (!(await watch.next()).created);
    }
  }
  await ask(requests, REQUESTS_PER_ROUND);
  const sameEvents = (): void => {
    const [theirs, ours] = watches.map(toldOf);
    expect(ours).toEqual(theirs);
  };
  await vi.waitFor(sameEvents, { timeout: EVENTS_WAIT_MS, interval: 10 });
  for (const watch of watches) watch.close();
  // Amid the others it would cancel watchers that have not caught up, or not.
  await sameAnswer(requests.compaction());
}

async function enableUsers(): Promise<void> {
  for (const name of ["root", ...ROLES]) await sameAnswer(call(AuthService.roleAdd, { name }));
  for (const name of ["root", ...USERS]) {
    await sameAnswer(call(AuthService.userAdd, { name, password: PASSWORD }));
  }
  await sameAnswer(call(AuthService.userGrantRole, { user: "root", role: "root" }));
  await sameAnswer(call(AuthService.authEnable, {}));
}

/** A user's token for each server. */
function logIn(name: string): Promise<readonly string[]> {
  return Promise.all(
    stores.map(async ({ client }) => {
      const request = { name, password: PASSWORD };
      return (await client.unary(AuthService.authenticate, request)).token;
    }),
  );
}

describeCases("random requests", () => {
  beforeEach(async () => {
    const genuine = genuineCommand();
    if (genuine === undefined) throw new Error("npm run interop:build has not built etcd");
    const args = ["--bcrypt-cost=4"];
    const commands = [genuine, subjectCommand()];
    stores = await Promise.all(commands.map((command) => Store.open({ command, args })));
  });
  afterEach(async () => {
    for (const store of stores) await store.close();
  });

  test.each([
    [1, 12],
    [2, 12],
    [3, 40],
  ])("are answered as etcd answers them, seed %i with %i keys", async (seed, keyCount) => {
    const requests = new RandomRequests(new SeededRandom(seed), keyCount);
    for (let round = 0; round < ROUNDS; round++) await playRound(requests);
  });

  test("are refused to the same users", async () => {
    const random = new SeededRandom(4);
    const requests = new RandomRequests(random, 12);
    await ask(requests, REQUESTS_PER_ROUND);
    await enableUsers();
    for (let round = 0; round < RIGHTS_ROUNDS; round++) {
      await sameAnswer(requests.rightsChange(USERS, ROLES), await logIn("root"));
      const tokens = await Promise.all(USERS.map(logIn));
      await ask(requests, REQUESTS_PER_RIGHTS, () => tokens[random.intBelow(USERS.length)] ?? []);
    }
  });
});
