// SPDX-License-Identifier: Apache-2.0
// @module-tag clients
// Foreign etcdctl programs through our gRPC proxy (CONFORMANCE_SUBJECT=etcd: through genuine
// etcd's).

import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { sharedStore } from "../../integration/conformance/subjects/store.ts";
import { describeCases, subjectCommand } from "../../integration/conformance/subjects/subject.ts";
import { ProxyProcess } from "../../support/harness/proxy-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { sampleOf } from "../../support/harness/thorough.ts";
import { Etcdctl, type EtcdctlProgram, foreignEtcdctls, type Outcome } from "../etcdctl-process.ts";

const ok = (stdout: string | RegExp): Partial<Outcome> => ({
  status: 0,
  stdout: typeof stdout === "string" ? stdout : expect.stringMatching(stdout),
});

describeCases("etcdctl of others through the proxy", () => {
  const store = sharedStore();
  let proxy: ProxyProcess;

  beforeAll(async () => {
    proxy = await ProxyProcess.start(subjectCommand(), store().server.endpoint);
  });
  afterAll(() => proxy.close());

  describe.each(sampleOf(foreignEtcdctls(), 2))("$name", (program: EtcdctlProgram) => {
    const run = (words: string, input = ""): Outcome =>
      new Etcdctl(program, proxy.endpoint).run(words.split(" "), input);

    test("keys are written, read, compared and deleted", () => {
      expect(run("put a 1")).toMatchObject(ok("OK\n"));
      expect(run("get a")).toMatchObject(ok("a\n1\n"));
      const txn = 'value("a") = "1"\n\nput a 2\n\nput a 3\n\n';
      expect(run("txn", txn)).toMatchObject(ok("SUCCESS\n\nOK\n"));
      expect(run("get --consistency=s a")).toMatchObject(ok("a\n2\n"));
      expect(run("del a")).toMatchObject(ok("1\n"));
      expect(run("put a 1 --lease=1234").stderr).toContain("etcdserver: requested lease not found");
    });

    test("a watch shows what comes", async () => {
      // Start at this put: earlier programs have left events of their own.
      const { header } = JSON.parse(run("put w 1 -w json").stdout);
      const from = `--rev=${header.revision}`;
      const watch = new Etcdctl(program, proxy.endpoint).watch(["--prefix", "w", from]);
      try {
        expect(await watch.until("1\n")).toBe("PUT\nw\n1\n");
        run("del w");
        expect(await watch.until("DELETE\nw\n")).toContain("PUT\nw\n1\n");
      } finally {
        watch.stop();
      }
    });

    test("leases, locks, members and snapshots", () => {
      const granted = run("lease grant 60");
      const [, lease = ""] = granted.stdout.split(" ");
      expect(granted).toMatchObject(ok(/granted with TTL\(60s\)/));
      expect(run(`lease keep-alive --once ${lease}`)).toMatchObject(
        ok(/keepalived with TTL\(60\)/),
      );
      expect(run(`lease revoke ${lease}`)).toMatchObject(ok(/revoked/));
      expect(run("lock mutex echo held")).toMatchObject(ok("held\n"));
      expect(run("member list").stdout).toContain(proxy.endpoint);
      expect(run("endpoint health").status).toBe(0);
      expect(run(`snapshot save ${tempDir()}/s.db`)).toMatchObject(ok(/Snapshot saved/));
    });

    test("users log in, and the cluster judges them", () => {
      const all = [
        "user add root:r",
        "user grant-role root root",
        "user add ann:a",
        "role add reader",
        "role grant-permission reader read a",
        "user grant-role ann reader",
        "auth enable",
      ];
      for (const words of ["role add root", ...all]) run(words);
      expect(run("put a 1 --user=root:r")).toMatchObject(ok("OK\n"));
      expect(run("get a --user=ann:a --consistency=s")).toMatchObject(ok("a\n1\n"));
      expect(run("put a 2 --user=ann:a").stderr).toContain("etcdserver: permission denied");
      expect(run("get a --consistency=s").status).not.toBe(0);
      expect(run("auth disable --user=root:r")).toMatchObject(ok("Authentication Disabled\n"));
      for (const words of ["user delete root", "user delete ann", "role delete reader"]) run(words);
    });
  });
});
