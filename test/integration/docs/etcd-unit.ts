// SPDX-License-Identifier: Apache-2.0

import { basename } from "node:path";
import type { Runbook } from "./runbook.ts";

/**
 * Starts a program of `test/interop/bin` with the unit and the user of Debian's package etcd-server.
 * @param variables the text of `/etc/default/etcd`
 */
export function startEtcdUnit(
  book: Runbook,
  machine: number,
  etcd: string,
  variables = "DAEMON_ARGS=--config-file=/etc/etcd.yml\n",
): void {
  book.write(machine, "/etc/default/etcd", variables);
  book.add(
    `useradd --system --home-dir /var/lib/etcd etcd; install -d -m 700 -o etcd -g etcd /var/lib/etcd
    [ ! -d /etc/etcdx ] || chown -R etcd: /etc/etcdx
    mount --bind /opt/etcd/${basename(etcd)} /usr/bin/etcd
    cp /lib/systemd/system/etcd.service /etc/systemd/system/
    systemctl start --no-block etcd`,
    machine,
  );
}
