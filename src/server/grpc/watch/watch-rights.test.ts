// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { AuthStore } from "../../../core/auth/index.ts";
import { openMemoryBackend } from "../../../core/backend/index.ts";
import { accessOf } from "../testing/open-access.ts";
import { WatchRig } from "../testing/watch-rig.ts";

const denied = { canceled: true, cancelReason: "etcdserver: permission denied" };

/** Users "root" and "ann", whose role may read keys with the prefix "a". */
function world() {
  const auth = new AuthStore(openMemoryBackend());
  for (const name of ["root", "ann"]) {
    auth.users.add({ name, password: "", hashedPassword: "AAAA", options: undefined });
  }
  auth.users.grantRole("root", "root");
  auth.roles.add("reader");
  const perm = { permType: 0, key: Buffer.from("a"), rangeEnd: Buffer.from("b") } as const;
  auth.roles.grantPermission({ name: "reader", perm });
  auth.users.grantRole("ann", "reader");
  const rig = new WatchRig({ access: accessOf(auth) });
  const enable = (): void => {
    auth.enable();
    auth.tokens.assign("ann.1", "ann", 0);
  };
  return { auth, rig, enable };
}

test("a watcher ends when an event is due that its user may not read", () => {
  const { auth, rig, enable } = world();
  enable();
  const client = rig.connect({ token: "ann.1" });
  client.create("a", { end: "b", watchId: 7n });
  client.create("a1", { watchId: 8n });
  client.create("a2", { watchId: 9n });
  rig.put("a1");
  expect(client.take()).toHaveLength(5);
  auth.users.revokeRole("ann", "reader");
  rig.put("a1");
  expect(new Set(client.take())).toMatchObject(
    new Set([7n, 8n].map((watchId) => expect.objectContaining({ watchId, events: [], ...denied }))),
  );
  expect(rig.hub.stats().watcherCount).toBe(1);
});

test("a watcher that lags gets no stored events after its permission is revoked", () => {
  const { auth, rig, enable } = world();
  enable();
  const client = rig.connect({ token: "ann.1" });
  rig.put("a");
  client.create("a", { startRevision: 1 });
  auth.users.revokeRole("ann", "reader");
  rig.put("a");
  rig.settle();
  expect(client.take()).toMatchObject([{ created: true }, { events: [], ...denied }]);
});

test("a permission that is revoked and granted again ends no watcher", () => {
  const { auth, rig, enable } = world();
  enable();
  const client = rig.connect({ token: "ann.1" });
  client.create("a");
  auth.users.revokeRole("ann", "reader");
  rig.put("other");
  auth.users.grantRole("ann", "reader");
  rig.put("a");
  expect(client.take()).toMatchObject([{ created: true }, { canceled: false, events: [{}] }]);
});

test("an expired token does not end a watcher, a deleted user does", () => {
  const { auth, rig, enable } = world();
  enable();
  const client = rig.connect({ token: "ann.1" });
  client.create("a");
  auth.tokens.clear();
  auth.roles.add("another");
  rig.put("a");
  expect(client.take()).toMatchObject([{ created: true }, { events: [{}] }]);
  auth.users.delete("ann");
  rig.put("a");
  expect(client.take()).toMatchObject([{ events: [], ...denied }]);
});

test("once authentication is enabled, an anonymous watcher gets no more events", () => {
  const { rig, enable } = world();
  const client = rig.connect();
  const named = rig.connect({ token: "ann.1" });
  for (const each of [client, named]) each.create("a");
  enable();
  rig.put("a");
  expect(client.take()).toMatchObject([{ created: true }, { events: [], ...denied }]);
  expect(named.take()).toMatchObject([{ created: true }, { events: [{}] }]);
});
