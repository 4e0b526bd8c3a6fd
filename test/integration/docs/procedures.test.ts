// SPDX-License-Identifier: Apache-2.0
// @module-tag operations
//
// Follows the manual's procedures for several machines, as written. Between them, each test causes
// the failure that the next one is for, and checks which keys have survived.

import { test } from "vitest";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { genuineCommand, olderCommands } from "../../support/harness/server-command.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import { startEtcdUnit } from "./etcd-unit.ts";
import { configOf, expectKeys, install } from "./example-cluster.ts";
import { blocksOf } from "./pages.ts";
import { canBoot, NO_MACHINES, Runbook, SCRIPT_MS_MAX } from "./runbook.ts";

const boots = orLeftOut(canBoot(), NO_MACHINES);
const options = { timeout: SCRIPT_MS_MAX + 10_000 };
const runsAll = boots && orLeftOut(isThorough, "the manual's longer procedures need THOROUGH=1");

async function tlsCluster(settings = ""): Promise<Runbook> {
  const book = await Runbook.create();
  for (const machine of [1, 2, 3]) install(book, machine, configOf(machine) + settings);
  book.follow("security.md", "Create certificates");
  book.follow("clusters.md", "Set up a cluster with your own CA");
  book.add("etcdx ctl put a 1");
  return book;
}

function loseDisk(book: Runbook, machine: number): void {
  book.add("systemctl stop etcdx; rm -r /var/lib/etcdx/data", machine);
}

test.runIf(boots)("a cluster with TLS is set up and restarted", options, async () => {
  const book = await tlsCluster();
  if (isThorough) book.follow("members.md", "Rolling restart and rolling upgrade");
  book.add(expectKeys("https", "a"));
  await book.run();
});

test.runIf(runsAll)("a failed disk is replaced", options, async () => {
  const book = await tlsCluster();
  book.add("systemctl stop etcdx; rm -r /var/lib/etcdx/data; chown root: /var/lib/etcdx", 3);
  book.follow("members.md", "Replace a failed disk", 3, [1, 3]);
  book.add(`etcdx ctl put b 1\n${expectKeys("https", "a b")}`);
  await book.run();
});

test.runIf(runsAll)("a lost member is replaced", options, async () => {
  const book = await tlsCluster();
  loseDisk(book, 3);
  const config = configOf(4).replace("n3=https://10.0.0.3", "n4=https://10.0.0.4");
  install(book, 4, `${config}initial-cluster-state: existing\n`);
  const certificates = blocksOf("security.md", "Create certificates")[0]?.text ?? "";
  book.add(/^for i in .*?^done$/ms.exec(certificates)?.[0].replace("1 2 3", "4") ?? "false");
  book.add("scp ca.pem n4.pem n4.key root@10.0.0.4:/etc/etcdx/");
  book.follow("members.md", "Replace a member");
  book.add(expectKeys("https", "a", [1, 2, 4]));
  book.add(`[ "$(etcdx ctl member list | cut -d, -f3 | sort | xargs)" = "n1 n2 n4" ]`);
  await book.run();
});

test.runIf(runsAll)("a cluster recovers from quorum loss", options, async () => {
  const book = await tlsCluster();
  book.add(expectKeys("https", "a"));
  for (const machine of [2, 3]) loseDisk(book, machine);
  book.follow("restore.md", "Recover from quorum loss");
  book.add(`etcdx ctl put b 1\n${expectKeys("https", "a b")}`);
  await book.run();
});

test.runIf(runsAll)("a prefix, then the cluster, returns to a revision", options, async () => {
  const ofMember = (text: string) => text.replace("etcdx-backup", "etcdx/backups");
  const book = await tlsCluster("archive: true\narchive-interval: 100ms\n");
  for (const machine of [1, 2, 3])
    book.add("until ls /var/lib/etcdx/backups/*.db; do sleep 0.2; done", machine);
  book.add("etcdx ctl put /app/db 1; etcdx ctl put /app/flag 1; REVISION=4");
  book.add("etcdx ctl del --prefix /app/; etcdx ctl put /app/flag 2; etcdx ctl compaction 6");
  book.add(
    "until etcdx util snapshot list /var/lib/etcdx/backups | grep 'revision 6'; do sleep 0.2; done",
    1,
  );
  book.follow("changes.md", "Undo a mistake under a prefix", 1, [], ofMember);
  book.add(`etcdx ctl put lost 1\n${expectKeys("https", "/app/db /app/flag a lost")}`);
  book.add('STATE="--to $REVISION"');
  book.follow("restore.md", "Members of etcdx");
  book.add(expectKeys("https", "/app/db /app/flag a"));
  await book.run();
});

test.runIf(runsAll)("a backup is restored", options, async () => {
  const book = await tlsCluster();
  book.add(`${expectKeys("https", "a")}\netcdx ctl snapshot save backup.db; etcdx ctl put lost 1`);
  loseDisk(book, 2);
  book.add("for i in 1 2 3; do scp backup.db root@10.0.0.$i:/var/lib/etcdx/; done");
  book.add("STATE=/var/lib/etcdx/backup.db");
  book.follow("restore.md", "Members of etcdx");
  book.add(`etcdx ctl put b 1\n${expectKeys("https", "a b")}`);
  await book.run();
});

/** etcd 3.5 has procedures of its own, which `test/interop/migration/migration-3.5.test.ts` follows. */
const migrations = [
  { release: "3.7", members: [1, 2, 3], storage: "3.7" },
  { release: "3.6", members: [1, 2, 3], storage: "3.6" },
];

for (const { release, members, storage } of migrations) {
  const etcd = [genuineCommand(), ...olderCommands()].find((one) => one?.name.includes(release));
  const canRun = runsAll && orLeftOut(etcd !== undefined, `etcd ${release} is not built`);
  test.runIf(canRun)(`etcd ${release} is migrated and rolled back`, options, async () => {
    const book = await Runbook.create();
    for (const machine of [1, 2, 3]) {
      const plain = configOf(machine).replace(/^client-transport.*/ms, "");
      const config = plain.replaceAll("https", "http").replace("etcdx/data", "etcd");
      book.write(machine, "/etc/etcd.yml", config);
      startEtcdUnit(book, machine, etcd?.words[0] ?? "");
    }
    book.add(`export ETCDCTL_ENDPOINTS=http://10.0.0.1:2379 VERSION=${storage}`);
    book.add("until etcdx ctl endpoint health --cluster; do sleep 1; done; etcdx ctl put a 1");
    book.follow("migration.md", "Migrate a cluster", 1, [0, 1]);
    for (const member of members) {
      book.follow("migration.md", "Migrate a cluster", member, [1]);
      book.add("test -d /var/lib/etcd/member/snap/store.lmdb", member);
    }
    book.add("etcdx ctl put b 1");
    if (release === "3.6") book.follow("migration.md", "Lower the cluster version");
    for (const member of members) {
      book.follow("migration.md", "Roll back to etcd", member);
      book.add("test ! -e /var/lib/etcd/member/snap/store.lmdb", member);
    }
    book.add(`etcdx ctl put c 1\n${expectKeys("http", "a b c")}`);
    await book.run();
  });
}
