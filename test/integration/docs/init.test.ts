// SPDX-License-Identifier: Apache-2.0
// @module-tag operations
//
// Follows docs/clusters.md. Beyond its commands, only the lines that `etcdx init` prints are run.

import { test } from "vitest";
import { requireFreshBuild } from "../../support/harness/fresh-build.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import { canBoot, LONG_TIMEOUTS, NO_MACHINES, Runbook, SCRIPT_MS_MAX } from "./runbook.ts";

const boots = orLeftOut(canBoot(), NO_MACHINES);
const options = { timeout: SCRIPT_MS_MAX + 10_000 };
const runsAll = boots && orLeftOut(isThorough, "the manual's longer procedures need THOROUGH=1");

async function runbook(): Promise<Runbook> {
  requireFreshBuild();
  const book = await Runbook.create();
  book.add(LONG_TIMEOUTS);
  book.add(`etcdx() {
    if [ "$1" = init ]; then follow_printed command etcdx "$@"; else command etcdx "$@"; fi
  }
  fails_with() { ! "\${@:2}" 2>error && cat error && grep -q "$1" error || exit 1; }`);
  return book;
}

const EXPECT_GREETING = '[ "$(etcdx ctl get greeting --print-value-only)" = hello ]';

test.runIf(boots)(
  "the printed steps lead to an authenticated put on three members",
  options,
  async () => {
    const book = await runbook();
    book.follow("clusters.md", "Create it with `etcdx init`", 1, [0, 4]);
    book.add(`${EXPECT_GREETING}; etcdx top --once`);
    book.follow("security.md", "Add a client");
    const app = "etcdx ctl --client-config=etcdx-cluster/clients/app/client.json";
    book.add(`fails_with "permission denied" ${app} put greeting changed`);
    if (isThorough) {
      book.add("echo 'max-txn-ops: 77' >>/etc/etcdx.yml", 1);
      book.follow("security.md", "Renew certificates");
      book.add('grep -q "max-txn-ops: 77" /etc/etcdx.yml', 1);
      book.add("cmp etcdx-cluster/n1/server.pem /etc/etcdx/server.pem", 1);
      book.follow("members.md", "Add, remove or replace a member of an `etcdx init` cluster");
      book.add(`[ "$(etcdx ctl member list | cut -d, -f3 | sort | xargs)" = "n1 n2 n4" ]`);
      book.add(`etcdx ctl --endpoints=https://10.0.0.4:2379 get greeting | grep hello`);
    }
    await book.run();
  },
);

test.runIf(runsAll)("the first member of a grown cluster never bootstraps", options, async () => {
  const book = await runbook();
  book.add("etcdx init n1=10.0.0.1:2379");
  book.add("grep -x 'initial-cluster-state: existing' /etc/etcdx.yml", 1);
  book.add("etcdx init add-member n2=10.0.0.2:2379; etcdx init add-member n3=10.0.0.3:2379");
  for (const machine of [2, 3, 1]) book.add("systemctl stop etcdx", machine);
  book.add("rm -r /var/lib/etcdx; systemctl start --no-block etcdx", 1);
  book.add('logged etcdx "no running member responds"', 1);
  for (const machine of [2, 3]) book.add("systemctl start --no-block etcdx", machine);
  book.add(
    `until etcdx ctl endpoint health; do sleep 1; done; export ETCDCTL_ENDPOINTS=https://10.0.0.1:2379`,
  );
  book.add(`until ${EXPECT_GREETING}; do sleep 0.2; done`);

  book.add("command etcdx init n1=10.0.0.1:2379 --dir=other; scp -r other/n1 root@10.0.0.1:");
  book.add('fails_with "this machine has the member n1" ssh root@10.0.0.1 sh n1/install.sh');
  book.add("cmp etcdx-cluster/n1/peer.key /etc/etcdx/peer.key", 1);
  await book.run();
});

test.runIf(runsAll)("an installation extends a CA, but revives none", options, async () => {
  const book = await runbook();
  const install = "ssh root@10.0.0.1 sh n1/install.sh";
  book.add("etcdx init n1=10.0.0.1:2379; cp etcdx-cluster/n1/peer-ca.pem first.pem");
  book.add("etcdx init renew --days=3650; cmp -s first.pem etcdx-cluster/n1/peer-ca.pem && exit 1");
  book.add("cmp etcdx-cluster/n1/peer-ca.pem /etc/etcdx/peer-ca.pem", 1);
  book.add("command etcdx init n1=10.0.0.1:2379 --dir=other");
  for (const file of ["peer-ca.pem", "client-ca.pem"]) {
    book.add(`cat other/n1/${file} etcdx-cluster/n1/${file} >/etc/etcdx/${file}`, 1);
    book.add(install);
    book.add(`cat other/n1/${file} >/etc/etcdx/${file}`, 1);
    book.add(`fails_with "n1/${file} has a CA that this machine no longer trusts" ${install}`);
    book.add(`cmp other/n1/${file} /etc/etcdx/${file}; rm /etc/etcdx/${file}`, 1);
    book.add(install);
  }
  await book.run();
});

test.runIf(runsAll)("a local member runs from a directory with any name", options, async () => {
  const book = await runbook();
  const dir = `--dir="it's \\$a: #dir"`;
  book.add(`etcdx init n1=localhost:2379 ${dir}; ${EXPECT_GREETING}`);
  // A member that never started has no name in the cluster, and can be removed all the same.
  book.add(`command etcdx init add-member n2=127.0.0.2:2379 ${dir} | sed -n '/until row/,/done/p' >add
    . ./add; . ./add; [ "$(etcdx ctl member list | wc -l)" = 2 ]
    etcdx init remove-member n2 ${dir}; [ "$(etcdx ctl member list | wc -l)" = 1 ]`);
  await book.run();
});
