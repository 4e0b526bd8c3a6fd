// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery
//
// Follows docs/backup.md, and the undo and the restore that it links to, through five mistakes.
// The members run under systemd, with mutual TLS and authentication.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { root } from "../../integration/docs/pages.ts";
import { canBoot, NO_MACHINES, SCRIPT_MS_MAX } from "../../integration/docs/runbook.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { etcdRunbook } from "../etcd-runbook.ts";
import { RELEASES } from "../observer/observed-cluster.ts";

const PAGE = "backup.md";
const UNDO = ["changes.md", "Bring back deleted keys", 4] as const;
const RESTORE = ["restore.md", "Members of etcd", 4, [0, 4]] as const;
const CHECKS = `
export ETCDCTL_ENDPOINTS=https://10.0.0.1:2379,https://10.0.0.2:2379,https://10.0.0.3:2379
restorable() { curl -s http://10.0.0.4:2392/metrics | sed -n "s/^etcdx_backup_restorable_seconds //p"; }
archived() { local now=$(date +%s); until awk "BEGIN { exit !($(restorable) + 0 > $now + 1) }"; do sleep 1; done; }
put() { etcdx ctl put $1 $2 -w fields | sed -n 's/^"Revision" : //p'; }
compact() { etcdx ctl compaction --physical $(put /other 1); }
expect_values() {
  for i in 1 2 3; do
    [ "$(etcdx ctl --endpoints=https://10.0.0.$i:2379 --user=app:secret get --prefix /app/ --print-value-only | xargs)" = "$1" ]
  done
}`;

test.runIf(orLeftOut(canBoot(), NO_MACHINES)).each(RELEASES)(
  "the procedures work beside $name",
  { timeout: SCRIPT_MS_MAX + 10_000 },
  async ({ name, words }) => {
    const version = name.slice("etcd ".length, "etcd 3.x".length);
    const book = await etcdRunbook(
      words[0] ?? "",
      version,
      "auto-compaction-mode: periodic\nelection-timeout: 5000\n",
    );
    book.add(CHECKS);
    // Only root can read the credentials, as on most platforms.
    book.add("mkdir -m 700 /etc/etcdx; install -m 600 ca.pem root.pem root.key /etc/etcdx", 4);
    book.follow(PAGE, "Back up any etcd", 4, [0, 3]);
    book.follow(PAGE, "Verify the files");
    // On a busy machine, `doctor` rightly warns of slow members.
    book.add('etcdx() { command etcdx "$@" || [ $1 = doctor ]; }');
    book.follow(PAGE, "Monitor the backups", 4, [0, 2]);
    book.add("unset -f etcdx");

    // A deleted prefix, noticed after a compaction.
    book.add("REVISION=$(put /app/a good); etcdx ctl del --prefix /app/; compact; archived");
    book.follow(...UNDO);
    book.add('expect_values "good 1"');

    // An overwritten value, while the service is killed.
    book.add("systemctl kill --signal=KILL etcdx-backup", 4);
    book.add("REVISION=$(put /app/a better); put /app/a bad; archived; compact; archived");
    book.follow(...UNDO, [], (text) => text.replaceAll(" --deleted", ""));
    book.add('expect_values "better 1"');

    // A bad rollout, of which only the time is known.
    book.add(
      "put /app/a best; archived; REVISION=$(date -u +%FT%T.%3NZ); put /app/a bad; put /app/b bad; archived",
    );
    book.follow(...RESTORE);
    book.add(`expect_values "best 1"; etcdx ctl lease timetolive $LEASE --keys | grep /app/leased
      version 1 | grep '"etcdserver":"${version}'; archived`);

    // A delete right after that restore.
    book.add("REVISION=$(put /app/a restored); etcdx ctl del /app/a; compact; archived");
    book.follow(...UNDO);
    book.add('expect_values "restored 1"; put /app/a last; archived; REVISION=latest');

    // All members lose their data.
    for (const machine of [1, 2, 3]) book.add("systemctl stop etcd; rm -r /var/lib/etcd", machine);
    book.follow("restore.md", "Other platforms");
    book.add("etcdx ctl get /app/a --snapshot snapshot.db | grep last", 4);
    book.follow(...RESTORE);
    book.add('expect_values "last 1"; archived');
    expect(await book.run()).not.toMatch(
      /Warning: (?!using timeline|this reverts|Ignoring extra certs)/,
    );
  },
);

test("the unit has the sandbox of a member's, except that it may read every file", () => {
  const sandbox = (name: string) =>
    readFileSync(join(root, `deploy/${name}.service`), "utf8").replace(
      /.*(?=^LockPersonality)/ms,
      "",
    );
  expect(sandbox("etcdx-backup")).toBe(sandbox("etcdx"));
});
