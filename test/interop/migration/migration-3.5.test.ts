// SPDX-License-Identifier: Apache-2.0
// @module-tag store
//
// Follows docs/migration.md for etcd 3.5, with mutual TLS, authentication and removed options.

import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { removedFlags } from "../../../src/server/config/removed-flags.ts";
import {
  canBoot,
  NO_MACHINES,
  type Runbook,
  SCRIPT_MS_MAX,
} from "../../integration/docs/runbook.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { olderCommands } from "../../support/harness/server-command.ts";
import { etcdRunbook } from "../etcd-runbook.ts";

const boots = orLeftOut(canBoot(), NO_MACHINES);
const options = { timeout: SCRIPT_MS_MAX + 10_000 };
const etcd = olderCommands().find(({ name }) => name === "etcd 3.5")?.words[0];
const MACHINES = [1, 2, 3];
const OLD_OPTIONS = `auto-compaction-mode: periodic
experimental-initial-corrupt-check: true
experimental-watch-progress-notify-interval: 5000000000
`;

/** `expect_state VERSION VALUE` checks every member, as a user with a password. */
const CHECKS = `
expect_state() {
  for i in 1 2 3; do
    version $i | grep "\\"etcdcluster\\":\\"$1"
    [ "$(etcdx ctl --endpoints=https://10.0.0.$i:2379 --user=app:secret get /app/a --print-value-only)" = $2 ]
  done
  if etcdx ctl --user=app:secret put /other 1 2>denied; then exit 1; fi
  grep "permission denied" denied
  etcdx ctl lease timetolive $LEASE --keys | grep /app/leased
  [ "$(etcdx ctl endpoint hashkv --cluster | cut -d, -f2 | sort -u | wc -l)" = 1 ]
}`;

async function etcdCluster(): Promise<Runbook> {
  const book = await etcdRunbook(etcd ?? "", "3.5", OLD_OPTIONS);
  book.add(CHECKS);
  return book;
}

function migrate(book: Runbook, machine: number): void {
  book.follow("migration.md", "Migrate from etcd 3.5", machine);
  book.add("test -d /var/lib/etcd/member/snap/store.lmdb", machine);
  book.add(`etcdx ctl --user=app:secret put /app/a migrated-${machine}`);
}

test.runIf(boots)("with --max-cluster-version, the rollback is rolling", options, async () => {
  const book = await etcdCluster();
  book.add("etcdx server --check-config --config-file=/etc/etcd.yml >preflight", 1);
  book.add(`[ "$(grep -c '^Note: member n. at .* reports version 3.5' preflight)" = 3 ]
    grep 'Warning: .* set --max-cluster-version=3.5' preflight
    grep 'Warning: .* use --feature-gates=InitialCorruptCheck=true' preflight
    grep 'Warning: .* no /.*member/snap/db' preflight`);
  book.follow("migration.md", "Migrate a cluster", 1, [0, 1]);
  for (const machine of MACHINES) migrate(book, machine);
  // A new leader checks the versions immediately.
  book.add(`export ETCDCTL_ENDPOINTS=https://10.0.0.1:2379,https://10.0.0.2:2379,https://10.0.0.3:2379
    until etcdx ctl move-leader n1 && etcdx ctl move-leader n3; do sleep 1; done
    expect_state 3.5 migrated-3`);
  for (const machine of MACHINES) {
    book.follow("migration.md", "Roll back to etcd", machine);
    book.add(`etcdx ctl --user=app:secret put /app/a back-${machine}`);
    book.add(`version ${machine} | grep '"etcdserver":"3.5'`);
  }
  book.add("expect_state 3.5 back-3");
  await book.run();
});

test.runIf(boots)("after the version has risen, the whole cluster goes back", options, async () => {
  const book = await etcdCluster();
  for (const machine of MACHINES) {
    // Without the limit, and with the old options still in the file.
    const unit =
      "[Service]\nExecStart=\nExecStart=/opt/etcdx/bin/etcdx server --config-file=/etc/etcd.yml\n";
    book.add(
      `mkdir /etc/systemd/system/etcd.service.d
      echo '${unit}' >/etc/systemd/system/etcd.service.d/etcdx.conf; systemctl daemon-reload; systemctl restart etcd`,
      machine,
    );
  }
  book.add(`for i in 1 2 3; do until version $i | grep '"etcdcluster":"3.7'; do sleep 0.2; done; done
    etcdx ctl --user=app:secret put /app/a risen; expect_state 3.7 risen`);
  book.add(
    `systemctl stop etcd
    if etcdx util export --data-dir /var/lib/etcd --to /var/lib/etcd-export --storage-version 3.5 2>error
    then exit 1; fi
    grep -e --whole-cluster error`,
    3,
  );
  // The stopped member lags behind the others.
  book.add("until etcdx ctl --user=app:secret put /app/a last; do sleep 1; done");
  book.follow("migration.md", "Roll back a whole cluster to etcd 3.5");
  book.add(`for i in 1 2 3; do version $i | grep '"etcdserver":"3.5'; done; expect_state 3.5 last`);
  await book.run();
});

test("only the experimental flag for API v2 has no successor", () => {
  const helps = olderCommands().map(({ words: [program = ""] }) =>
    spawnSync(program, ["--help"], { encoding: "utf8" }).output.join(""),
  );
  const names = new Set(helps.join("").match(/(?<=^ +--)experimental-[\w-]+/gm));
  const unknown = [...names].filter((name) => !removedFlags.some((row) => row.name === name));
  expect(unknown).toEqual(["experimental-enable-v2v3"]);
});
