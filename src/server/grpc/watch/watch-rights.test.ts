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

test("a watcher ends with the right to read, before it gets what was written since", () => {
  const { auth, rig, enable } = world();
  enable();
  const client = rig.connect({ token: "ann.1" });
  client.create("a", { end: "b", watchId: 7n });
  client.create("a1", { watchId: 8n });
  rig.put("a1");
  expect(client.take()).toHaveLength(4);
  auth.roles.add("another");
  rig.service.checkRights();
  expect(client.take()).toEqual([]);
  auth.users.revokeRole("ann", "reader");
  rig.service.checkRights();
  rig.put("a1");
  expect(client.take()).toMatchObject([
    { watchId: 7n, ...denied },
    { watchId: 8n, ...denied },
  ]);
  expect(rig.hub.stats().watcherCount).toBe(0);
});

test("a token that is over does not end a watcher, a deleted user does", () => {
  const { auth, rig, enable } = world();
  enable();
  const client = rig.connect({ token: "ann.1" });
  client.create("a");
  auth.tokens.clear();
  auth.roles.add("another");
  rig.service.checkRights();
  rig.put("a");
  expect(client.take()).toMatchObject([{ created: true }, { events: [{}] }]);
  auth.users.delete("ann");
  rig.service.checkRights();
  expect(client.take()).toMatchObject([denied]);
});

test("once authentication is enabled nobody goes on watching without a name", () => {
  const { rig, enable } = world();
  const client = rig.connect();
  const named = rig.connect({ token: "ann.1" });
  for (const each of [client, named]) each.create("a");
  rig.service.checkRights();
  enable();
  rig.service.checkRights();
  expect(client.take()).toMatchObject([{ created: true }, denied]);
  expect(named.take()).toMatchObject([{ created: true }]);
});
