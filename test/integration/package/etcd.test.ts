// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { createHash } from "node:crypto";
import { once } from "node:events";
import { buffer } from "node:stream/consumers";
import { setTimeout as pause } from "node:timers/promises";
import { Etcd3 } from "etcd3";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { acquireLock, releaseLock } from "../../../src/commands/ctl/lock/lock-recipe.ts";
import {
  ClosedError,
  CompactedError,
  Etcd,
  LeaseLostError,
  LoginError,
  NotFoundError,
  PermissionError,
  TimeoutError,
  UnavailableError,
} from "../../../src/library/client.ts";
import { type RunningEtcd, startEtcd } from "../../../src/library/embed.ts";
import { transports } from "../../support/harness/transports.ts";

describe.each(transports)("on $transport", ({ transport }) => {
  let server: RunningEtcd;
  let etcd: Etcd;

  beforeAll(async () => {
    server = await startEtcd();
    etcd = new Etcd(server, { transport });
  });
  afterAll(async () => {
    etcd.close();
    await server.stop();
  });
  beforeEach(() => etcd.deleteAll({ from: "" }));

  describe("values", () => {
    test("are text, bytes or JSON, and come back as what they were", async () => {
      const revision = await etcd.put("name", "grüß dich");
      const name = await etcd.get("name");
      expect([name?.text, name?.revision, name?.version]).toEqual(["grüß dich", revision, 1]);
      await etcd.put(Uint8Array.of(0, 255), Uint8Array.of(254));
      const binary = await etcd.get(Uint8Array.of(0, 255));
      expect([...(binary?.keyBytes ?? []), ...(binary?.bytes ?? [])]).toEqual([0, 255, 254]);
      for (const value of [{ a: [1] }, 5, true, null, [2]]) {
        await etcd.put("json", value);
        expect((await etcd.get("json"))?.json()).toEqual(value);
      }
      expect(await etcd.get("none")).toBeUndefined();
      expect(await etcd.get("name", { revision: revision - 1 })).toBeUndefined();
      expect(() => name?.json()).toThrow('the value of "name" is no JSON');
    });

    test("that would be stored as something else are refused", async () => {
      const wrong = [
        Promise.resolve("a"),
        new Map(),
        new Set(),
        new ArrayBuffer(1),
        () => 1,
        "\ud800",
      ];
      for (const value of wrong) await expect(etcd.put("a", value)).rejects.toThrow(TypeError);
      await expect(etcd.put("a", Promise.resolve())).rejects.toThrow("an `await` is missing");
      const { missing } = JSON.parse("{}");
      await expect(etcd.get(missing)).rejects.toThrow("a key is text or bytes, not undefined");
      expect(await etcd.count()).toBe(0);
    });
  });

  describe("ranges", () => {
    test("of any size are read at one revision", async () => {
      const keys = Array.from({ length: 1200 }, (_, at) => `many/${String(at).padStart(4, "0")}`);
      await Promise.all(keys.map((key) => etcd.put(key, key)));
      const seen: string[] = [];
      for await (const { key } of etcd.entries({ prefix: "many/" })) {
        if (seen.length === 0) await etcd.deleteAll({ prefix: "many/1" });
        seen.push(key);
      }
      expect(seen).toEqual(keys);
      const all = await etcd.getAll({ prefix: "many/" });
      expect(all.map(({ text }) => text)).toEqual(keys.slice(0, 1000));
      await etcd.put("many/1", "");
      expect(await etcd.getAll({ prefix: "many/" }, { revision: all.revision })).toHaveLength(1000);
    });

    test("are named by a prefix, by their ends, or both", async () => {
      for (const key of ["a/1", "a/2", "a/3", "b"]) await etcd.put(key, "");
      const keysOf = async (range: Parameters<Etcd["getAll"]>[0]) =>
        (await etcd.getAll(range)).map(({ key }) => key).join(" ");
      expect(await keysOf({ prefix: "a/" })).toBe("a/1 a/2 a/3");
      expect(await keysOf({ from: "a/2" })).toBe("a/2 a/3 b");
      expect(await keysOf({ to: "a/2" })).toBe("a/1");
      expect(await keysOf({ prefix: "a/", from: "a/2", limit: 1 })).toBe("a/2");
      expect(await keysOf({ from: "b", to: "a" })).toBe("");
      expect(await keysOf({ to: "\0" })).toBe("");
      expect(await keysOf({})).toBe("a/1 a/2 a/3 b");
      expect(await etcd.count({ prefix: "a/" })).toBe(3);
      expect([await etcd.delete("b"), await etcd.delete("b")]).toEqual([true, false]);
      await expect(etcd.deleteAll({ prefix: undefined })).rejects.toThrow("name a prefix");
      expect(await etcd.deleteAll({ to: "a/3" })).toBe(2);
    });
  });

  describe("transactions", () => {
    test("do one thing or the other, and have typed results", async () => {
      await etcd.put("stock", 1);
      const buy = () =>
        etcd.transaction({
          when: [
            { key: "stock", is: 1 },
            { key: "closed", exists: false },
          ],
          do: [{ put: "stock", value: 0 }, { get: "stock" }, { delete: "none" }],
          otherwise: [{ getAll: { prefix: "st" } }],
        });
      const first = await buy();
      if (!first.succeeded) throw new Error("refused");
      expect([first.results[1]?.json(), first.results[2]]).toEqual([0, false]);
      const second = await buy();
      if (second.succeeded) throw new Error("sold twice");
      expect(second.results[0].map((entry) => entry.json())).toEqual([0]);
      const stock = await etcd.get("stock");
      const write = { when: [{ key: "stock", revision: stock?.revision ?? 0 }] };
      expect((await etcd.transaction(write)).succeeded).toBe(true);
      await etcd.put("stock", 0);
      expect((await etcd.transaction(write)).succeeded).toBe(false);
      const both = { when: [{ key: "stock", exists: true, is: 1 }] };
      expect((await etcd.transaction(both)).succeeded).toBe(false);
      await expect(etcd.transaction({ when: [{ key: "stock" }] })).rejects.toThrow(
        "a condition has",
      );
      const twice = { do: [{ get: "a", put: "a", value: 1 }] };
      await expect(etcd.transaction(twice)).rejects.toThrow("a step has one of");
    });

    test("repeat themselves until nobody has changed what they read", async () => {
      const add = () =>
        etcd.transact(async (tx) => {
          const sum = Number((await tx.get("sum"))?.text ?? 0) + 1;
          tx.put("sum", sum);
          expect((await tx.get("sum"))?.json()).toBe(sum);
          return sum;
        });
      const sums = await Promise.all(Array.from({ length: 12 }, add));
      expect(sums.sort((a, b) => a - b)).toEqual(Array.from({ length: 12 }, (_, at) => at + 1));
      const move = (from: string, to: string) =>
        etcd.transact(async (tx) => {
          const [one, other] = await Promise.all([tx.get(from), tx.get(to)]);
          const sum = Number(one?.text ?? 50) + Number(other?.text ?? 50);
          expect(sum).toBe(100);
          tx.put(from, Number(one?.text ?? 50) - 1);
          tx.put(to, Number(other?.text ?? 50) + 1);
        });
      const moves = Array.from({ length: 6 }, () => [move("ann", "bob"), move("bob", "ann")]);
      await Promise.all(moves.flat());
      expect((await etcd.get("ann"))?.json()).toBe(50);
      const failing = etcd.transact((tx) => {
        tx.delete("sum");
        throw new Error("no");
      });
      await expect(failing).rejects.toThrow("no");
      expect((await etcd.get("sum"))?.json()).toBe(12);
    });
  });

  describe("a watch", () => {
    test("tells every change, with what was there before", async () => {
      const revision = await etcd.put("w/a", 1);
      await using watch = etcd.watch({ prefix: "w/" }, { after: revision, previous: true });
      await etcd.put("w/a", 2);
      await etcd.delete("w/a");
      const seen: unknown[] = [];
      for await (const { type, key, previous } of watch) {
        seen.push([type, key, previous?.json()]);
        if (seen.length === 2) break;
      }
      expect(seen).toEqual([
        ["put", "w/a", 1],
        ["delete", "w/a", 2],
      ]);
    });

    test("says that changes are no longer stored, and from where on they are", async () => {
      const revision = await etcd.put("a", 1);
      const last = await etcd.put("a", 2);
      await etcd.maintenance.compact(last);
      const watch = etcd.watch("a", { after: revision - 1 })[Symbol.asyncIterator]();
      const error = await watch.next().catch((reason) => reason);
      expect(error).toBeInstanceOf(CompactedError);
      expect(error.oldest).toBe(last);
      await expect(etcd.get("a", { revision })).rejects.toThrow(CompactedError);
    });

    test("ends with its client, and throws the reason of its signal", async () => {
      const client = new Etcd(server, { transport });
      const watch = client.watch("a");
      await watch.started;
      client.close();
      for await (const _ of watch) expect.unreachable();
      await expect(client.get("a")).rejects.toThrow(ClosedError);
      const stop = new AbortController();
      const stopped = etcd.watch("a", { signal: stop.signal })[Symbol.asyncIterator]().next();
      stop.abort(new Error("enough"));
      await expect(stopped).rejects.toThrow("enough");
    });
  });

  describe("leases, locks and elections", () => {
    test("a lease renews itself, and says when it is lost", async () => {
      const lease = await etcd.lease(1);
      await etcd.put("here", "", { lease });
      await pause(1500);
      expect([(await etcd.get("here"))?.lease, lease.signal.aborted]).toEqual([lease.id, false]);
      await using other = await etcd.lease(1);
      const { LeaseService } = await import("../../../src/library/client.ts");
      await etcd.client.call(LeaseService.leaseRevoke, { ID: other.id });
      await once(other.signal, "abort");
      expect(other.signal.reason).toBeInstanceOf(LeaseLostError);
      await lease.release();
      expect(await etcd.get("here")).toBeUndefined();
      await expect(etcd.put("here", "", { lease })).rejects.toThrow(NotFoundError);
    });

    test("one holds a lock at a time, each with a higher token", async () => {
      let holders = 0;
      const tokens = await Promise.all(
        Array.from({ length: 5 }, () =>
          etcd.lock("job", async ({ token }) => {
            expect(++holders).toBe(1);
            await etcd.get("job");
            holders--;
            return { token, revision: await etcd.put("done", token) };
          }),
        ),
      );
      const inOrder = tokens.sort((a, b) => a.revision - b.revision).map(({ token }) => token);
      expect(inOrder).toEqual([...inOrder].sort((a, b) => a - b));
      expect(await etcd.count({ prefix: "job" })).toBe(0);
    });

    test("etcd's own clients wait for a lock, and are waited for", async () => {
      const { signal } = new AbortController();
      const lease = await etcd.lease(10);
      const order: string[] = [];
      const lock = await etcd.lock("job");
      const other = acquireLock(etcd.client, lease.id, Buffer.from("job"), signal);
      await expect.poll(() => etcd.count({ prefix: "job/" })).toBe(2);
      const last = etcd.lock("job", () => order.push("last"));
      await expect.poll(() => etcd.count({ prefix: "job/" })).toBe(3);
      await lock.release();
      const { key } = await other;
      order.push("other");
      await releaseLock(etcd.client, key);
      await last;
      expect(order).toEqual(["other", "last"]);
      await lease.release();
    });

    test("who loses a lock hears of it, and others need not wait for ever", async () => {
      const lost = etcd.lock("job", async ({ signal }) => {
        await expect(etcd.lock("job", { timeoutMs: 50 })).rejects.toThrow(TimeoutError);
        expect(await etcd.deleteAll({ prefix: "job/" })).toBe(1);
        if (!signal.aborted) await once(signal, "abort");
      });
      await expect(lost).rejects.toThrow(LeaseLostError);
      await using lock = await etcd.lock("job");
      expect(lock.signal.aborted).toBe(false);
    });

    test("a candidate waits for a leader of `etcd3` under that library's prefix", async () => {
      const other = new Etcd3({ hosts: [...server.clientUrls] });
      const campaign = other.election("boss").campaign("old");
      await campaign.wait();
      const election = etcd.election("election/boss");
      await expect(election.campaign("new", { timeoutMs: 0 })).rejects.toThrow(TimeoutError);
      expect((await election.leader())?.text).toBe("old");
      await campaign.resign();
      await election.campaign("new", () => {});
      other.close();
    });

    test("of several candidates one leads, and all know which", async () => {
      const election = etcd.namespace("shop/").election("boss");
      const leaders: string[] = [];
      const watching = (async () => {
        for await (const { text } of election.observe()) if (leaders.push(text) === 3) break;
      })();
      const ann = await election.campaign("ann");
      const bob = election.campaign("bob", async (leadership) => {
        await expect.poll(() => leaders).toEqual(["ann", "bob"]);
        await leadership.proclaim("bob, at home");
        await watching;
        return (await election.leader())?.text;
      });
      await expect.poll(() => leaders).toEqual(["ann"]);
      await ann.release();
      expect(await bob).toBe("bob, at home");
      expect(leaders).toEqual(["ann", "bob", "bob, at home"]);
      await expect(ann.proclaim("ann")).rejects.toThrow(LeaseLostError);
      expect(await election.leader()).toBeUndefined();
    });
  });

  test("a namespace hides its beginning everywhere", async () => {
    const shop = etcd.namespace("shop/");
    await shop.put("a", 1);
    await etcd.put("shoq", 1);
    expect((await shop.getAll()).map(({ key }) => key)).toEqual(["a"]);
    const { results } = await shop.transaction({
      do: [{ get: "a" }, { deleteAll: { from: "a" } }],
    });
    expect([results[0]?.key, results[1]]).toEqual(["a", 1]);
    expect((await etcd.getAll()).map(({ key }) => key)).toEqual(["shoq"]);
  });

  test("a snapshot comes as a stream, with its own check at the end", async () => {
    await etcd.put("a", 1);
    const file = await buffer(etcd.maintenance.snapshot());
    const hash = createHash("sha256").update(file.subarray(0, -32)).digest();
    expect(file.subarray(-32).equals(hash)).toBe(true);
    const [endpoint = ""] = server.clientUrls;
    expect(await etcd.maintenance.status(endpoint)).toMatchObject({ isLeader: true, errors: [] });
    expect(await etcd.maintenance.members()).toHaveLength(1);
  });

  test("each cause has an error of its own", async () => {
    const nobody = new Etcd("127.0.0.1:1", { transport, timeoutMs: 400 });
    await expect(nobody.get("a")).rejects.toThrow(UnavailableError);
    await expect(nobody.get("a")).rejects.toThrow(/127\.0\.0\.1:1.*refused/i);
    await expect(nobody.watch("a").started).rejects.toThrow("no member has begun to watch");
    nobody.close();
    expect(() => new Etcd("localhost")).toThrow('"localhost": address localhost: missing port');
    const reason = new Error("enough");
    await expect(etcd.get("a", { signal: AbortSignal.abort(reason) })).rejects.toBe(reason);
  });

  test("users have roles, and roles have keys", async () => {
    await using guarded = await startEtcd();
    await using open = new Etcd(guarded, { transport });
    await open.auth.addRole("root");
    await open.auth.addUser("root", { password: "secret", roles: ["root"] });
    await open.auth.addRole("app");
    await expect(open.auth.allow("app", "read", { prefix: undefined })).rejects.toThrow(
      "name a prefix",
    );
    await open.auth.allow("app", "readwrite", { prefix: "app/" });
    await open.auth.addUser("ann", { password: "hers", roles: ["app"] });
    await open.auth.enable();
    await expect(open.get("app/a")).rejects.toThrow(LoginError);
    await using ann = new Etcd(guarded, { transport, user: "ann", password: "hers" });
    await ann.put("app/a", 1);
    await expect(ann.put("b", 1)).rejects.toThrow(PermissionError);
    const refused = ann.watch("b")[Symbol.asyncIterator]().next();
    await expect(refused).rejects.toThrow(PermissionError);
    await using wrong = new Etcd(guarded, { transport, user: "ann", password: "his" });
    await expect(wrong.get("app/a")).rejects.toThrow(LoginError);
  });
});
