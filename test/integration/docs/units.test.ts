// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// The shipped units under systemd, installed as the manual says: one member, its observer, and its backup.

import { test } from "vitest";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { configOf, install } from "./example-cluster.ts";
import { blocksOf } from "./pages.ts";
import { canBoot, LONG_TIMEOUTS, NO_MACHINES, Runbook, SCRIPT_MS_MAX } from "./runbook.ts";

const boots = orLeftOut(canBoot(), NO_MACHINES);
const CHECKS = `
property() { systemctl show --value -p $2 $1; }
expect_user() { [ "$(ps -o user= -p $(property $1 MainPID))" = etcdx ]; }`;

test.runIf(boots)(
  "a member, an observer and a backup run in their units",
  { timeout: SCRIPT_MS_MAX + 10_000 },
  async () => {
    const book = await Runbook.create();
    book.add(`${LONG_TIMEOUTS}${CHECKS}
    ${blocksOf("security.md", "Create certificates")[0]?.text.replace("1 2 3", "1 4")}
    export ETCDCTL_ENDPOINTS=https://10.0.0.1:2379 ETCDCTL_CACERT=ca.pem ETCDCTL_CERT=root.pem ETCDCTL_KEY=root.key`);
    install(book, 1, configOf(1).replace(/,n2=.*/, ""));
    const [, start] = blocksOf("clusters.md", "Set up a cluster with your own CA");
    book.add(
      `cp ca.pem n1.* /etc/etcdx; ${start?.text}
      systemctl start etcdx; expect_user etcdx; systemctl reload etcdx
      etcdx ctl put a kept; etcdx ctl snapshot save saved.db`,
      1,
    );

    book.add("mkdir /etc/etcdx; cp ca.pem n4.* root.* /etc/etcdx", 4);
    // The page's loop would wait forever for a service that fails at each start.
    book.add(
      'sleep() { [ "$(property etcdx-observer NRestarts)" = 0 ] || exit 1; command sleep "$@"; }',
    );
    book.follow("observer.md", "Start it", 4, [0, 3]);
    book.add("unset -f sleep");
    book.add(
      `expect_user etcdx-observer
      etcdx ctl get a --snapshot /var/lib/etcdx-observer/backups/*.db | grep kept
      for words in "get a --consistency=s" "snapshot save denied.db"; do
        if ETCDCTL_ENDPOINTS=https://10.0.0.4:2379 etcdx ctl $words 2>error; then exit 1; fi
        grep -e --listen-client-urls error
      done
      ETCDCTL_ENDPOINTS=https://10.0.0.4:2379 etcdx ctl endpoint hashkv
      until curl -fsS --cacert ca.pem --cert root.pem --key root.key https://10.0.0.4:2379/health; do sleep 0.2; done
      kill -KILL $(property etcdx-observer MainPID)
      until [ $(property etcdx-observer NRestarts) = 1 ]; do sleep 0.2; done
      logged etcdx-observer "ready to serve client requests"`,
      4,
    );
    book.follow("observer.md", "Leave");
    book.add('[ "$(etcdx ctl member list | wc -l)" = 1 ]');
    book.add(
      'sleep() { [ "$(property etcdx-backup NRestarts)" = 0 ] || exit 1; command sleep "$@"; }',
    );
    book.follow("backup.md", "Back up any etcd", 4, [0, 3]);
    book.add("unset -f sleep");
    book.add(
      `expect_user etcdx-backup; etcdx ctl get a --snapshot /var/lib/etcdx-backup/backups/*.db | grep kept
      systemctl stop etcdx-backup; [ $(property etcdx-backup Result) = success ]`,
      4,
    );
    book.add(
      "[ $(property etcdx NRestarts) = 0 ]; systemctl stop etcdx; [ $(property etcdx Result) = success ]",
      1,
    );
    // A member writes its compiled code again unless it has started from it.
    book.add(
      `systemctl start etcdx; saved=$(stat -c %z /var/cache/etcdx/member.code)
      kill -KILL $(property etcdx MainPID)
      until [ $(property etcdx NRestarts) = 1 ]; do sleep 0.2; done
      logged etcdx "ready to serve client requests"; etcdx ctl get a | grep kept; systemctl stop etcdx
      [ "$(stat -c %z /var/cache/etcdx/member.code)" = "$saved" ]`,
      1,
    );
    await book.run();
  },
);
