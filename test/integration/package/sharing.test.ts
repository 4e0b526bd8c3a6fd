// SPDX-License-Identifier: Apache-2.0
// @module-tag clients

// What the calls of one client share: a login, a watch stream and a keep-alive stream.

import { describe, expect, test } from "vitest";
import { Etcd, PermissionError } from "../../../src/library/client.ts";
import { type RunningEtcd, startEtcd } from "../../../src/library/embed.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import { transports } from "../../support/harness/transports.ts";
import { mutualTls } from "./mutual-tls.ts";

describe.each(transports)("on $transport", ({ transport }) => {
  const patient = { transport, timeoutMs: 30_000 };
  const root = { ...patient, user: "root", password: "secret" };

  async function started({ clientUrls }: RunningEtcd, method: string): Promise<number> {
    const labels = { grpc_method: method };
    return (await readMetric(clientUrls[0], "grpc_server_started_total", labels)) || 0;
  }

  async function enableAuth({ auth }: Etcd): Promise<void> {
    await auth.addRole("root");
    await auth.addUser("root", { password: "secret", roles: ["root"] });
    await auth.addRole("shop");
    await auth.allow("shop", "readwrite", { prefix: "shop/" });
    await auth.addUser("app", { password: "secret", roles: ["shop"] });
    await auth.enable();
  }

  test("concurrent calls, locks and watches share one login, also after it expires", async () => {
    await using server = await startEtcd({ flags: ["--bcrypt-cost=4"] });
    await using admin = new Etcd(server, patient);
    await enableAuth(admin);
    await using etcd = new Etcd(server, { ...root, user: "app" });
    const burst = () => Promise.all(Array.from({ length: 50 }, (_, at) => etcd.get(`shop/${at}`)));
    await burst();
    await Promise.all(["a", "b", "c"].map((name) => etcd.lock(`shop/${name}`, () => {})));
    await using early = etcd.watch("shop/k");
    await early.started;
    expect(await started(server, "Authenticate")).toBe(1);

    // A new password invalidates the user's tokens.
    await using other = new Etcd(server, root);
    await other.auth.setPassword("app", "secret");
    await burst();
    expect(await started(server, "Authenticate")).toBe(3);
    await using late = etcd.watch("shop/k");
    await late.started;
    await etcd.put("shop/k", "v");
    for (const watch of [early, late]) {
      expect((await watch[Symbol.asyncIterator]().next()).value?.text).toBe("v");
    }
  });

  test("a call that gives up does not fail those that share its login", async () => {
    await using server = await startEtcd();
    await using etcd = new Etcd(server, root);
    const stop = new AbortController();
    const [first, second] = [etcd.get("a", { signal: stop.signal }), etcd.get("b")];
    stop.abort(new Error("enough"));
    await expect(first).rejects.toThrow("enough");
    expect(await second).toBeUndefined();
  });

  test("with a user, no call runs as the client certificate's name", async () => {
    const { flags, tls } = await mutualTls("root");
    await using server = await startEtcd({ flags: [...flags, "--bcrypt-cost=4"] });
    const app = { ...root, user: "app", tls };
    await using before = new Etcd(server, app);
    await before.put("secret", "while authentication is disabled");
    await using admin = new Etcd(server, { ...patient, tls });
    await enableAuth(admin);
    await admin.put("secret", "the certificate is root's");
    await using after = new Etcd(server, app);
    for (const etcd of [before, after]) {
      await expect(etcd.get("secret")).rejects.toThrow(PermissionError);
      await expect(etcd.watch("secret").started).rejects.toThrow(PermissionError);
      await etcd.put("shop/a", 1);
    }
  });

  test("watches, leases and locks fit into three streams", async () => {
    await using server = await startEtcd({ flags: ["--max-concurrent-streams=3"] });
    await using etcd = new Etcd(server, patient);
    const keys = Array.from({ length: 300 }, (_, at) => `k${at}`);
    const watches = keys.map((key) => etcd.watch(key));
    await Promise.all(watches.map((watch) => watch.started));
    for (const name of ["a", "b", "c", "d"]) await etcd.lock(name);
    for (const at of [0, 150, 299]) {
      await etcd.put(`k${at}`, at);
      expect((await watches[at]?.[Symbol.asyncIterator]().next())?.value?.json()).toBe(at);
    }
    // One each, unless a response was slow enough for the client to open another.
    expect(await started(server, "Watch")).toBeLessThan(4);
    expect(await started(server, "LeaseKeepAlive")).toBeLessThan(4);
  });

  test("of many watches created together, exactly the forbidden ones fail", async () => {
    await using server = await startEtcd({ flags: ["--bcrypt-cost=4"] });
    await using admin = new Etcd(server, patient);
    await enableAuth(admin);
    await using etcd = new Etcd(server, { ...root, user: "app" });
    const keys = Array.from({ length: 30 }, (_, at) => (at % 3 === 1 ? `no/${at}` : `shop/${at}`));
    const results = await Promise.allSettled(keys.map((key) => etcd.watch(key).started));
    expect(results.map(({ status }) => status === "rejected")).toEqual(
      keys.map((key) => key.startsWith("no/")),
    );
  });

  test("a watch that is not read holds up no other, and misses nothing", async () => {
    await using server = await startEtcd();
    await using etcd = new Etcd(server, patient);
    await using slow = etcd.watch("big");
    await using fast = etcd.watch("small");
    await Promise.all([slow.started, fast.started]);
    const revisions: number[] = [];
    for (let count = 0; count < 12; count++) {
      revisions.push(await etcd.put("big", Buffer.alloc(1_000_000)));
    }
    await etcd.put("small", "v");
    expect((await fast[Symbol.asyncIterator]().next()).value?.text).toBe("v");
    const seen: number[] = [];
    for await (const { revision } of slow) if (seen.push(revision) === revisions.length) break;
    expect(seen).toEqual(revisions);
  });
});
