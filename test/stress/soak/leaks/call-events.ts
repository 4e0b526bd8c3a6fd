// SPDX-License-Identifier: Apache-2.0
//
// Events that consist of calls. Each repetition uses new keys and IDs, so that a table which keeps them grows.

import assert from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import {
  AuthService,
  KVService,
  LeaseService,
  WatchService,
} from "../../../../src/api/gen/etcdserverpb.ts";
import { LockService } from "../../../../src/api/gen/v3lockpb.ts";
import { type RouteName, startRoute } from "./routes.ts";
import type { Repeater, Stage } from "./stage.ts";

const LONG_TTL = 86_400;
const TOKEN_TTL_SECONDS = 2;

const keyOf = (serial: number) => Buffer.from(`event/${serial}`);

async function keysBelow(stage: Stage, folder: Buffer | string): Promise<number> {
  const request = {
    key: Buffer.from(`${folder}/`),
    rangeEnd: Buffer.from(`${folder}0`),
    countOnly: true,
  };
  return (await stage.client().unary(KVService.range, request)).count;
}

async function settleKeys(stage: Stage): Promise<void> {
  await stage.until("deletion of all keys", async () => (await keysBelow(stage, "event")) === 0);
  await stage.compact();
}

export async function request(stage: Stage, name: RouteName): Promise<Repeater> {
  const route = await startRoute(stage, name);
  return {
    once: async (serial) => {
      const key = keyOf(serial);
      assert(
        (await route.call(KVService.txn, { success: [{ requestPut: { key, value: key } }] }))
          .succeeded,
      );
      assert.equal(Number((await route.call(KVService.range, { key })).count), 1);
      await assert.rejects(route.call(KVService.put, { key, lease: 1n }), /lease not found/);
      assert.equal(Number((await route.call(KVService.deleteRange, { key })).deleted), 1);
    },
    settle: () => settleKeys(stage),
  };
}

export async function login(stage: Stage, name: RouteName): Promise<Repeater> {
  const route = await startRoute(stage, name, [
    "--bcrypt-cost=4",
    `--auth-token-ttl=${TOKEN_TTL_SECONDS}`,
  ]);
  const root = { name: "root", password: "password" };
  await stage.client().unary(AuthService.userAdd, root);
  await stage.client().unary(AuthService.userGrantRole, { user: "root", role: "root" });
  await stage.client().unary(AuthService.authEnable, {});
  const use = async (token: unknown): Promise<void> => {
    const options = { metadata: { authorization: String(token) } };
    await route.call(KVService.range, { key: keyOf(0) }, options);
    // Without a write, the proxy would cache the response for each of the last 2,048 tokens.
    await route.call(KVService.deleteRange, { key: keyOf(0) }, options);
  };
  let token: unknown;
  let aborted = 0;
  return {
    once: async (serial) => {
      const wrong = { name: "root", password: `wrong ${serial}` };
      // The response can arrive before the client gives up.
      await route
        .call(AuthService.authenticate, root, { signal: AbortSignal.timeout(1) })
        .catch((error) => {
          assert.match(String(error), /cancel|abort/i);
          aborted++;
        });
      await assert.rejects(route.call(AuthService.authenticate, wrong), /authentication failed/);
      ({ token } = await route.call(AuthService.authenticate, root));
      await use(token);
    },
    settle: async () => {
      assert(aborted > 0, "no login was aborted");
      // Each use renews a token, so the test cannot poll more often than tokens expire.
      await stage.until("expiry of the last token", async () => {
        await delay((TOKEN_TTL_SECONDS + 1) * 1000);
        return /invalid auth token/.test(await use(token).then(() => "", String));
      });
      // Only a login removes the expired tokens of others.
      await route.call(AuthService.authenticate, root);
    },
  };
}

export async function watch(stage: Stage, name: RouteName): Promise<Repeater> {
  const route = await startRoute(stage, name);
  await stage.compact();
  const open = async (createRequest: { key: Buffer; startRevision?: number }) => {
    const stream = await route.open(WatchService.watch, { createRequest });
    assert((await stream.next()).created);
    return stream;
  };
  // This stream outlives its watchers, as that of kube-apiserver does. Repetitions use it in turn.
  const lasting = await open({ key: keyOf(0) });
  let turn = Promise.resolve();
  const createAndCancel = async (key: Buffer): Promise<void> => {
    if (lasting.send === undefined) return;
    lasting.send({
      createRequest: { key, rangeEnd: Buffer.from(`${key}!`), progressNotify: true },
    });
    const { watchId } = await lasting.next();
    lasting.send({ cancelRequest: { watchId: watchId as bigint } });
    assert((await lasting.next()).canceled);
  };
  const watchers = await stage.metric("etcd_debugging_mvcc_watcher_total");
  return {
    once: async (serial) => {
      const key = keyOf(serial);
      const stream = await open({ key });
      await stage.client().unary(KVService.put, { key });
      assert.equal(((await stream.next()).events as unknown[]).length, 1);
      stream.abort();
      await stage.client().unary(KVService.deleteRange, { key });
      const compacted = await open({ key, startRevision: 1 });
      assert((await compacted.next()).canceled);
      compacted.abort();
      turn = turn.then(() => createAndCancel(Buffer.from(`range/${serial}`)));
      await turn;
    },
    settle: async () => {
      await stage.until(
        "end of the watchers",
        async () => (await stage.metric("etcd_debugging_mvcc_watcher_total")) <= watchers,
      );
      await settleKeys(stage);
    },
  };
}

export async function lease(stage: Stage, name: RouteName): Promise<Repeater> {
  const route = await startRoute(stage, name, ["--election-timeout=2000"]);
  return {
    once: async (serial) => {
      const ID = BigInt(serial);
      await route.call(LeaseService.leaseGrant, { ID, TTL: LONG_TTL });
      await route.call(KVService.put, { key: keyOf(serial), lease: ID });
      const renewals = await route.open(LeaseService.leaseKeepAlive, { ID });
      assert(Number((await renewals.next()).TTL) > 0);
      renewals.abort();
      await route.call(LeaseService.leaseRevoke, { ID });
      await assert.rejects(route.call(LeaseService.leaseRevoke, { ID }), /lease not found/);
      await route.call(LeaseService.leaseGrant, { TTL: 1 });
    },
    settle: async () => {
      await stage.until(
        "expiry of all leases",
        async () => (await stage.client().unary(LeaseService.leaseLeases, {})).leases.length === 0,
      );
      await settleKeys(stage);
    },
  };
}

export async function lock(stage: Stage, routeName: RouteName): Promise<Repeater> {
  const route = await startRoute(stage, routeName);
  const [holder, quitter, successor, missing] = [1n, 2n, 3n, 4n];
  for (const ID of [holder, quitter, successor])
    await route.call(LeaseService.leaseGrant, { ID, TTL: LONG_TTL });
  return {
    once: async (serial) => {
      const name = keyOf(serial);
      const unlock = (lease: bigint) =>
        route.call(LockService.unlock, { key: Buffer.from(`${name}/${lease}`) });
      const abort = new AbortController();
      const release = async (): Promise<void> => {
        await stage.until("two waiters", async () => (await keysBelow(stage, name)) === 3);
        abort.abort();
        await stage.until("removal of a waiter", async () => (await keysBelow(stage, name)) === 2);
        await unlock(holder);
      };
      await route.call(LockService.lock, { name, lease: holder });
      await Promise.all([
        assert.rejects(
          route.call(LockService.lock, { name, lease: quitter }, { signal: abort.signal }),
          /cancel|abort/i,
        ),
        route.call(LockService.lock, { name, lease: successor }),
        assert
          .rejects(route.call(LockService.lock, { name, lease: missing }), /lease not found/)
          .then(release),
      ]);
      await unlock(successor);
    },
    settle: () => settleKeys(stage),
  };
}
