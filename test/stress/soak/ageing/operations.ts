// SPDX-License-Identifier: Apache-2.0
// What happens to a cluster in some months of its life.

import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { connect } from "node:tls";
import { type InitCluster, until } from "./init-cluster.ts";

const THIS_CHECKOUT = join(import.meta.dirname, "../../../..");

export interface Operation {
  readonly name: string;
  /** `addresses` has the client address of n1, n2, n3 and n4. */
  run(cluster: InitCluster, addresses: readonly string[]): Promise<void>;
}

async function restartAll(cluster: InitCluster): Promise<void> {
  const leader = await cluster.leader();
  const followers = [...cluster.members.keys()].filter((name) => name !== leader);
  for (const name of [...followers, leader]) await cluster.restart(name, "SIGTERM");
}

async function servesItsFile(cluster: InitCluster, name: string, address = ""): Promise<boolean> {
  const read = (...path: string[]) => readFileSync(cluster.pathOf(...path));
  const [host, port] = address.split(":");
  const files = { cert: read("admin/client.pem"), key: read("admin/client.key") };
  const socket = connect({ host, port: Number(port), ca: read("admin/client-ca.pem"), ...files });
  await once(socket, "secureConnect");
  const served = socket.getPeerCertificate().fingerprint256;
  socket.destroy();
  return served === new X509Certificate(read(name, "server.pem")).fingerprint256;
}

const killLeader: Operation = {
  name: "kill the leader",
  run: async (cluster) => cluster.restart(await cluster.leader(), "SIGKILL"),
};

const upgrade: Operation = {
  name: "upgrade",
  run: (cluster) => {
    cluster.checkout = THIS_CHECKOUT;
    return restartAll(cluster);
  },
};

const replaceMember: Operation = {
  name: "replace n3 by n4",
  async run(cluster, addresses) {
    await cluster.stop("n3", "SIGKILL");
    cluster.members.delete("n3");
    await cluster.init("remove-member n3");
    await cluster.init(`add-member n4=${addresses[3]}`);
  },
};

const loseData: Operation = {
  name: "delete the data of n2",
  async run(cluster) {
    await cluster.stop("n2", "SIGKILL");
    rmSync(cluster.pathOf("n2/data"), { recursive: true });
    await cluster.start("n2");
    await cluster.healthy();
  },
};

const renew: Operation = {
  name: "renew the certificates",
  async run(cluster, addresses) {
    await cluster.init("renew --new-keys");
    for (const name of cluster.members.keys()) {
      const address = addresses[Number(name.slice(1)) - 1];
      await until(`the new certificate of ${name}`, () => servesItsFile(cluster, name, address));
    }
  },
};

/** After the last one, no member has seen so many elections that `doctor` would report them. */
export const OPERATIONS: readonly Operation[] = [
  killLeader,
  upgrade,
  killLeader,
  replaceMember,
  killLeader,
  renew,
  killLeader,
  loseData,
  killLeader,
  { name: "restart all members", run: restartAll },
];
