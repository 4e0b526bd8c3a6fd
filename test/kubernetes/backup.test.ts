// SPDX-License-Identifier: Apache-2.0
// @module-tag kubernetes
//
// The StatefulSet of `etcdx backup`, beside a cluster with a password that is reached through a Service.

import { expect, test } from "vitest";
import { orLeftOut } from "../support/harness/left-out.ts";
import { INSTALL, isOnNode, Namespace, NO_NODE, procedure } from "./namespace.ts";
import { ROOT } from "./node/programs.ts";

const ETCDX = "kubectl exec etcdx-backup-0 -- etcdx";
const FROM = "--from /var/lib/etcdx-backup/backups";

test.runIf(orLeftOut(isOnNode, NO_NODE))(
  "it serves an undo, also after its pod was deleted",
  async () => {
    const namespace = await Namespace.forTest("backup");
    await namespace.run(`kubectl create secret generic root --from-literal=password=secret
    ${INSTALL} --set auth.rootPasswordSecret=root --wait`);
    const [start] = procedure("In a StatefulSet", "reference/continuous-backup.md");
    await namespace.run(start?.replace("/opt/etcdx", ROOT), { IMAGE: "etcdx", PASSWORD: "secret" });
    const put = async (key: string): Promise<string> =>
      JSON.parse(await namespace.run(`${ETCDX} ctl put ${key} kept -w json`)).header.revision;
    const revision = await put("/app/a");
    await namespace.run(`${ETCDX} ctl del --prefix /app/
    kubectl delete pod etcdx-backup-0 && kubectl rollout status statefulset/etcdx-backup`);
    await namespace.run(`${ETCDX} ctl compaction ${await put("later")}`);
    const report = await namespace.run(`${ETCDX} doctor ${FROM} || true`);
    expect(report).toContain("the backups protect this cluster");
    expect(report).not.toMatch(/has gaps|another timeline/);
    await namespace.run(
      `${ETCDX} ctl undo --prefix /app/ --to ${revision} --deleted ${FROM} --yes`,
    );
    expect(await namespace.run(`${ETCDX} ctl get /app/a --print-value-only`)).toBe("kept");
  },
);
