// SPDX-License-Identifier: Apache-2.0
// @module-tag kubernetes
//
// Terminating pods that cannot see the other pods, or whose token is rejected.

import { setTimeout as delay } from "node:timers/promises";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { orLeftOut } from "../support/harness/left-out.ts";
import { INSTALL, isOnNode, Namespace, NO_NODE } from "./namespace.ts";
import { servers } from "./servers.ts";

/** Longer than a hook takes to end when its probes time out. */
const OBSERVED_MS = 20_000;

describe.runIf(orLeftOut(isOnNode, NO_NODE))("a release", () => {
  let release: Namespace;
  const nft = async (pod: string, script: string) => {
    const [pid] = [...servers(release.name)].find(([, host]) => host.startsWith(`${pod}.`)) ?? [];
    await release.run(`nsenter --net --target ${pid} nft '${script}'`);
  };
  /** What a NetworkPolicy without the ports 2381 and 2382 does to this pod's requests. */
  const blockPorts = (pod: string) =>
    nft(
      pod,
      `add table ip ports; add chain ip ports out { type filter hook output priority 0; }
      add rule ip ports out oif != lo tcp dport { 2381, 2382 } drop`,
    );

  beforeAll(async () => {
    release = await Namespace.create("waiting", 3);
    await release.run(`${INSTALL} --wait`);
  });
  beforeEach(() => release.explainFailure());
  afterAll(() => release.delete());

  test("keeps needed members with blocked ports or a rejected token, until it is uninstalled", async () => {
    const read = `console.log(fs.readFileSync("/etc/etcd/account/token", "utf8"))`;
    const token = await release.run(`kubectl exec etcd-0 -c etcd -- node -e '${read}'`);
    const claims = JSON.parse(Buffer.from(token.split(".")[1] ?? "", "base64url").toString());
    expect(claims.exp - claims.iat).toBe(3600);
    const review = { apiVersion: "authentication.k8s.io/v1", kind: "TokenReview", spec: { token } };
    const isAccepted = () =>
      release.run(`echo '${JSON.stringify(review)}' |
        kubectl create -f - -o jsonpath={.status.authenticated}`);
    expect(await isAccepted()).toBe("true");

    await release.detachVolume("etcd-1");
    const outcome = await release.underWrites(async () => {
      await blockPorts("etcd-2");
      await release.run("kubectl delete pod etcd-2 --wait=false");
      await delay(OBSERVED_MS);
      await nft("etcd-2", "delete table ip ports");
      await release.run(`kubectl get serviceaccount etcd -o json | kubectl replace --force -f -
        kubectl delete pod etcd-0 --wait=false`);
      await expect.poll(isAccepted).not.toBe("true");
      await delay(OBSERVED_MS);
    }, 0);
    expect(outcome).toEqual({ fewest: 2, stopped: [] });
    await release.stopAll("helm uninstall etcd --wait");
  });
});
