// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import { AuthService } from "../../../../src/api/gen/etcdserverpb.ts";
import { expectRefusal, expectRefusals, refusalOf } from "../subjects/refusal.ts";
import { text } from "../subjects/requests.ts";
import { describeLongCases } from "../subjects/subject.ts";
import {
  READ,
  READWRITE,
  refusedAuth,
  sharedUsers,
  type Users,
  WRITE,
  withUsers,
} from "../subjects/users.ts";

async function permissionsOf(users: Users, role: string): Promise<unknown[]> {
  const { perm } = await users.call(AuthService.roleGet, { role });
  return perm.map(({ permType, key, rangeEnd }) => [permType, text(key), text(rangeEnd)]);
}

describeLongCases("authentication is switched", () => {
  test("S-269 it cannot be enabled without a user root", () =>
    withUsers(async (users) => {
      await expectRefusal(users.call(AuthService.authEnable, {}), refusedAuth.noRoot);
    }, false));

  test("S-274 it is disabled at first, at revision 1", () =>
    withUsers(async (users) => {
      const status = await users.call(AuthService.authStatus, {});
      expect(status).toMatchObject({ enabled: false, authRevision: 1 });
    }, false));

  test("S-270 once root may do everything it is enabled, and everybody has to log in", () =>
    withUsers(async (users) => {
      await expectRefusal(users.put("nobody", "k"), refusedAuth.userEmpty);
      expect((await users.call(AuthService.authStatus, {})).enabled).toBe(true);
    }));

  test("S-271 enabling it again changes nothing", () =>
    withUsers(async (users) => {
      expect(await users.taking(() => users.call(AuthService.authEnable, {}))).toBe(0);
    }));

  test("S-272 disabling it when it is disabled changes nothing", () =>
    withUsers(async (users) => {
      expect(await users.taking(() => users.call(AuthService.authDisable, {}))).toBe(0);
    }, false));

  test("S-273 disabling it takes a revision, and nobody needs a name again", () =>
    withUsers(async (users) => {
      expect(await users.taking(() => users.call(AuthService.authDisable, {}))).toBe(1);
      await users.put("nobody", "k");
    }));
});

describeLongCases("users", () => {
  const users = sharedUsers(false);

  test("S-005 adding a user takes no revision of the store", async () => {
    const put = await users().put("nobody", "k");
    const added = await users().add("S-005");
    expect(added.header?.revision).toBe(put.header?.revision);
  });

  test("S-275 every change of users and roles takes one revision of theirs", async () => {
    const name = "S-275";
    const call = (change: () => Promise<unknown>) => users().taking(change);
    expect([
      await call(() => users().add(name)),
      await call(() => users().call(AuthService.roleAdd, { name })),
      await call(() => users().allow(name, [READ, "k"])),
      await call(() => users().call(AuthService.userGrantRole, { user: name, role: name })),
      await call(() => users().call(AuthService.userChangePassword, { name, password: "x" })),
      await call(() => users().disallow(name, "k")),
      await call(() => users().call(AuthService.userRevokeRole, { name, role: name })),
      await call(() => users().call(AuthService.roleDelete, { role: name })),
      await call(() => users().call(AuthService.userDelete, { name })),
    ]).toEqual(Array(9).fill(1));
  });

  test("S-276 a user is added once", async () => {
    await users().add("S-276");
    await expectRefusal(users().add("S-276"), refusedAuth.userExists);
  });

  test("S-277 a user has a name", () => expectRefusal(users().add(""), refusedAuth.userEmpty));

  test("S-278 a password has 72 bytes at most", async () => {
    const request = { name: "S-278", password: "x".repeat(73) };
    const refused = await users()
      .call(AuthService.userAdd, request)
      .then(() => undefined, refusalOf);
    expect(refused?.code).toBe("UNKNOWN");
    expect(refused?.message).toMatch(/bcrypt: .*length.* 72 bytes/);
    await expectRefusal(
      users().call(AuthService.userGet, { name: "S-278" }),
      refusedAuth.userNotFound,
    );
  });

  test("S-279 a password for a user without one is ignored", () =>
    withUsers(async (own) => {
      const request = { name: "u", password: "p", options: { noPassword: true } };
      await own.call(AuthService.userAdd, request);
      await own.enable();
      const failure = await own.logIn("u", "p").then(() => undefined, refusalOf);
      expect(failure?.message).toMatch(/no password user/);
    }, false));

  test("S-280 nothing can be done with a user that does not exist", async () => {
    const name = "S-280";
    const calls = [
      users().call(AuthService.userDelete, { name }),
      users().call(AuthService.userChangePassword, { name, password: "x" }),
      users().call(AuthService.userGet, { name }),
    ];
    await expectRefusals(calls, refusedAuth.userNotFound);
  });

  test("S-281 a user that is deleted and added again has no roles", async () => {
    const name = "S-281";
    await users().add(name);
    await users().addRole(name);
    await users().call(AuthService.userGrantRole, { user: name, role: name });
    expect((await users().call(AuthService.userGet, { name })).roles).toEqual([name]);
    await users().call(AuthService.userDelete, { name });
    await users().add(name);
    expect((await users().call(AuthService.userGet, { name })).roles).toEqual([]);
  });

  test("S-284 while authentication is disabled root may be deleted, user and role", async () => {
    await users().add("root");
    await users().addRole("root");
    await users().call(AuthService.roleDelete, { role: "root" });
    await users().call(AuthService.userDelete, { name: "root" });
  });

  test("S-289 a role that does not exist cannot be granted", async () => {
    await users().add("S-289");
    const request = { user: "S-289", role: "none" };
    await expectRefusal(users().call(AuthService.userGrantRole, request), refusedAuth.roleNotFound);
  });

  test("S-290 but for root, which needs no row", async () => {
    await users().add("S-290");
    await users().call(AuthService.userGrantRole, { user: "S-290", role: "root" });
    expect((await users().call(AuthService.userGet, { name: "S-290" })).roles).toEqual(["root"]);
  });

  test("S-291 a role that was granted before takes no revision", async () => {
    const request = { user: "S-291", role: "root" };
    await users().add("S-291");
    await users().call(AuthService.userGrantRole, request);
    expect(await users().taking(() => users().call(AuthService.userGrantRole, request))).toBe(0);
  });

  test("S-292 a role that was not granted cannot be revoked", async () => {
    await users().add("S-292");
    const request = { name: "S-292", role: "root" };
    await expectRefusal(users().call(AuthService.userRevokeRole, request), refusedAuth.notGranted);
  });

  test("S-294 names come in the order of their bytes", async () => {
    for (const name of ["S-294 b", "S-294 ä", "S-294 B"]) {
      await users().add(name);
      await users().addRole(name);
    }
    const mine = (names: readonly string[]) => names.filter((name) => name.startsWith("S-294"));
    const sorted = ["S-294 B", "S-294 b", "S-294 ä"];
    expect(mine((await users().call(AuthService.userList, {})).users)).toEqual(sorted);
    expect(mine((await users().call(AuthService.roleList, {})).roles)).toEqual(sorted);
  });
});

describeLongCases("roles", () => {
  const users = sharedUsers(false);

  test("S-286 a role has a name", () => expectRefusal(users().addRole(""), refusedAuth.roleEmpty));

  test("S-287 a role is added once", async () => {
    await users().addRole("S-287");
    await expectRefusal(users().addRole("S-287"), refusedAuth.roleExists);
  });

  test("S-288 nothing can be done with a role that does not exist", async () => {
    const calls = [
      users().call(AuthService.roleGet, { role: "S-288" }),
      users().call(AuthService.roleDelete, { role: "S-288" }),
      users().allow("S-288", [READ, "k"]),
      users().disallow("S-288", "k"),
    ];
    await expectRefusals(calls, refusedAuth.roleNotFound);
  });

  test("S-293 a deleted role is taken from everybody", async () => {
    const names = ["S-293 a", "S-293 b"];
    await users().addRole("S-293");
    for (const user of names) {
      await users().add(user);
      await users().call(AuthService.userGrantRole, { user, role: "S-293" });
    }
    await users().call(AuthService.roleDelete, { role: "S-293" });
    for (const name of names) {
      expect((await users().call(AuthService.userGet, { name })).roles).toEqual([]);
    }
  });

  test("S-295 a grant says what is granted", async () => {
    await users().addRole("S-295");
    const grant = users().call(AuthService.roleGrantPermission, { name: "S-295" });
    await expectRefusal(grant, refusedAuth.notGiven);
  });

  test("S-296 a permission has a key", async () => {
    await users().addRole("S-296");
    await expectRefusal(users().allow("S-296", [READ, ""]), refusedAuth.management);
  });

  test("S-297 a range does not end before it begins", async () => {
    await users().addRole("S-297");
    await expectRefusal(users().allow("S-297", [READ, "b", "a"]), refusedAuth.management);
  });

  test("S-298 a permission for the same range takes the place of the first", async () => {
    await users().addRole("S-298", [READ, "a", "b"], [WRITE, "a", "b"]);
    expect(await permissionsOf(users(), "S-298")).toEqual([[WRITE, "a", "b"]]);
  });

  test("S-299 a part of a range cannot be revoked", async () => {
    await users().addRole("S-299", [READ, "a", "c"]);
    await expectRefusal(users().disallow("S-299", "a", "b"), refusedAuth.notPermitted);
  });

  test("S-301 root's role allows everything, whatever it was given", async () => {
    await users().addRole("root", [READ, "k"]);
    expect(await permissionsOf(users(), "root")).toEqual([[READWRITE, "", "\0"]]);
  });
});

describeLongCases("while authentication is enabled", () => {
  const users = sharedUsers(true);

  test("S-282 the role root cannot be deleted", async () => {
    await users().addRole("root");
    const deletion = users().call(AuthService.roleDelete, { role: "root" });
    await expectRefusal(deletion, refusedAuth.management);
  });

  test("S-283 root keeps its role", async () => {
    const revoke = users().call(AuthService.userRevokeRole, { name: "root", role: "root" });
    await expectRefusal(revoke, refusedAuth.management);
  });

  test("S-285 a new password takes the place of the old one at once", async () => {
    await users().add("S-285");
    await users().call(AuthService.userChangePassword, { name: "S-285", password: "new" });
    await expectRefusal(users().logIn("S-285"), refusedAuth.failed);
    await users().logIn("S-285", "new");
  });

  test("S-300 access ends when the whole range is revoked", async () => {
    await users().addWith("S-300", [READWRITE, "a", "c"]);
    await users().put("S-300", "a");
    await users().disallow("S-300", "a", "c");
    await users().logIn("S-300");
    await expectRefusal(users().put("S-300", "a"), refusedAuth.denied);
  });
});
