// SPDX-License-Identifier: Apache-2.0

import { startEtcdUnit } from "../integration/docs/etcd-unit.ts";
import { configOf } from "../integration/docs/example-cluster.ts";
import { LONG_TIMEOUTS, Runbook } from "../integration/docs/runbook.ts";

/** Three members of this etcd with mutual TLS and authentication, the user `app`, and a lease in `LEASE`. */
export async function etcdRunbook(
  etcd: string,
  version: string,
  options: string,
): Promise<Runbook> {
  const book = await Runbook.create();
  book.follow("security.md", "Create certificates");
  for (const machine of [1, 2, 3]) {
    const config = configOf(machine).replace(/^backup-dir.*/ms, options);
    book.write(machine, "/etc/etcd.yml", config.replace("etcdx/data", "etcd"));
    book.add("mkdir /etc/etcdx; cp *.pem *.key /etc/etcdx", machine);
    startEtcdUnit(book, machine, etcd);
  }
  book.add(`version() { curl -s --cacert ca.pem --cert root.pem --key root.key https://10.0.0.$1:2379/version; }
    export ETCDCTL_ENDPOINTS=https://10.0.0.1:2379 VERSION=${version}
    ${LONG_TIMEOUTS}
    export ETCDCTL_CACERT=ca.pem ETCDCTL_CERT=root.pem ETCDCTL_KEY=root.key
    for i in 1 2 3; do until version $i | grep '"etcdcluster":"${version}'; do sleep 0.2; done; done
    until etcdx ctl endpoint health --cluster; do sleep 1; done
    etcdx ctl user add root:secret; etcdx ctl user add app:secret; etcdx ctl role add app
    etcdx ctl role grant-permission app readwrite /app/ --prefix; etcdx ctl user grant-role app app
    etcdx ctl auth enable
    LEASE=$(etcdx ctl lease grant 3600 | cut -d' ' -f2); etcdx ctl put /app/leased 1 --lease=$LEASE`);
  return book;
}
