// SPDX-License-Identifier: Apache-2.0
// @module-tag clients
// Foreign etcdctl programs against our server, as users with and without permissions.

import { expect, test } from "vitest";
import { describeCases } from "../../integration/conformance/subjects/subject.ts";
import { withUsers } from "../../integration/conformance/subjects/users.ts";
import { Etcdctl, foreignEtcdctls, type Outcome } from "../etcdctl-process.ts";

const programs = foreignEtcdctls();

const ok = (stdout: string): Partial<Outcome> => ({ status: 0, stdout });

describeCases("etcdctl of others, as a user", () => {
  test.each(programs)("$name manages users, and works within their rights", (program) =>
    withUsers(async ({ store }) => {
      const etcdctl = new Etcdctl(program, store.server.endpoint);
      const as = (user: string, words: string, input = ""): Outcome =>
        etcdctl.run(["--user", user, ...words.split(" ")], input);
      const root = (words: string): Outcome => as("root:root", words);
      expect(root("user add u:p")).toMatchObject(ok("User u created\n"));
      expect(root("role add r")).toMatchObject(ok("Role r created\n"));
      const grant = root("role grant-permission r readwrite a/ --prefix");
      expect(grant).toMatchObject(ok("Role r updated\n"));
      expect(root("user grant-role u r")).toMatchObject(ok("Role r is granted to user u\n"));
      expect(root("role get r").stdout).toContain("[a/, a0) (prefix a/)");
      expect(root("user get u")).toMatchObject(ok("User: u\nRoles: r\n"));

      expect(as("u:p", "put a/k 1")).toMatchObject(ok("OK\n"));
      expect(as("u:p", "get a/ --prefix")).toMatchObject(ok("a/k\n1\n"));
      const txn = as("u:p", "txn", 'value("a/k") = "1"\n\nput a/k 2\n\n\n');
      expect(txn).toMatchObject(ok("SUCCESS\n\nOK\n"));
      expect(as("u:p", "put --prev-kv a/k 3")).toMatchObject(ok("OK\na/k\n2\n"));
      expect(as("u:p", "del a/k")).toMatchObject(ok("1\n"));
      expect(as("u:p", "lease grant 100").status).toBe(0);
      expect(as("u:p", "lock a/lock echo held")).toMatchObject(ok("held\n"));
      for (const words of ["put b 1", "get b", "get a/ --from-key", "lock b echo", "user list"]) {
        expect(as("u:p", words).stderr).toContain("permission denied");
      }
      expect(as("u:wrong", "get a/k").stderr).toContain("authentication failed");
      expect(etcdctl.run(["get", "a/k"]).stderr).toContain("user name is empty");
      expect(root("auth disable")).toMatchObject(ok("Authentication Disabled\n"));
      expect(etcdctl.run(["put", "b", "1"])).toMatchObject(ok("OK\n"));
    }),
  );
});
