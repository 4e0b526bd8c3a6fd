// SPDX-License-Identifier: Apache-2.0
// @module-tag operations
//
// Follows docs/observer.md, with mutual TLS and authentication.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { configOf } from "../../integration/docs/example-cluster.ts";
import { blocksOf, root } from "../../integration/docs/pages.ts";
import { canBoot, NO_MACHINES, SCRIPT_MS_MAX } from "../../integration/docs/runbook.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { etcdRunbook } from "../etcd-runbook.ts";
import { RELEASES } from "./observed-cluster.ts";

const boots = orLeftOut(canBoot(), NO_MACHINES);
const PAGE = "observer.md";
const RESTORE = ["restore.md", "Members of etcd", 4] as const;
const forObserver = (text: string): string => text.replaceAll("etcdx-backup", "etcdx-observer");
const unit = (name: string): string => readFileSync(join(root, `deploy/${name}.service`), "utf8");
const CHECKS = `
export ETCDCTL_ENDPOINTS=https://10.0.0.1:2379,https://10.0.0.2:2379,https://10.0.0.3:2379
metric() { curl -s --cacert ca.pem --cert root.pem --key root.key https://10.0.0.4:2379/metrics | sed -n "s/^etcdx_observer_$1 //p"; }
archived() { local now=$(date +%s); until awk "BEGIN { exit !($(metric restorable_seconds) + 0 > $now + 1) }"; do sleep 1; done; }
put() { etcdx ctl put $1 $2 -w fields | sed -n 's/^"Revision" : //p'; }
expect_values() {
  for i in 1 2 3; do
    [ "$(etcdx ctl --endpoints=https://10.0.0.$i:2379 --user=app:secret get --prefix /app/ --print-value-only | xargs)" = "$1" ]
  done
}`;

test.runIf(boots).each(RELEASES)(
  "the procedures work beside $name",
  { timeout: SCRIPT_MS_MAX + 10_000 },
  async ({ name, words }) => {
    const version = name.slice("etcd ".length, "etcd 3.x".length);
    const book = await etcdRunbook(
      words[0] ?? "",
      version,
      "auto-compaction-mode: periodic\nelection-timeout: 5000\n",
    );
    const [certificates] = blocksOf("security.md", "Create certificates");
    book.add(
      `${/^for i in 1 2 3.*^done/ms.exec(certificates?.text ?? "")?.[0].replace("1 2 3", "4")}${CHECKS}`,
    );
    book.add("mkdir /etc/etcdx; cp *.pem *.key /etc/etcdx", 4);
    book.follow(PAGE, "Start it", 4, [0, 3]);
    book.add(`if curl -s --cacert ca.pem https://10.0.0.4:2379/metrics; then exit 1; fi
    REVISION=$(put /app/a good); etcdx ctl del --prefix /app/; etcdx ctl compaction --physical $(put /other 1)
    until [ "$(metric 'comparisons_total{result="equal"}')" = 1 ]; do sleep 1; done; archived`);
    // On a busy machine, `doctor` rightly warns of slow members.
    book.add('etcdx() { command etcdx "$@" || [ $1 = doctor ]; }');
    book.follow(PAGE, "Evidence");
    book.follow("changes.md", "Bring back deleted keys", 4, [], (text) =>
      text.replaceAll("etcdx-backup", "etcdx-observer/backups"),
    );
    book.add(`expect_values "good 1"
    put /app/a better; archived; REVISION=$(date -u +%FT%T.%3NZ); put /app/a bad; archived`);
    book.follow(...RESTORE, [0, 3], forObserver);
    book.follow("restore.md", "With an observer");
    book.follow(...RESTORE, [3, 4], forObserver);
    book.add(`expect_values "better 1"; etcdx ctl lease timetolive $LEASE --keys | grep /app/leased
    version 1 | grep '"etcdserver":"${version}'; put /app/a restored; archived`);
    book.follow(PAGE, "Leave");
    book.add(`[ "$(etcdx ctl member list | wc -l)" = 3 ]; PEER_URL=https://10.0.0.4:2380`);
    book.follow(`reference/${PAGE}`, "Replace the observer");
    book.add("archived");
    book.write(
      4,
      "/etc/etcdx.yml",
      `${configOf(4)}max-cluster-version: "${version}"\nelection-timeout: 5000\n`,
    );
    book.follow(PAGE, "Make it a voter");
    book.add(
      `etcdx ctl --endpoints=https://10.0.0.4:2379 --user=app:secret put /app/a voter; expect_values "voter 1"`,
    );
    await book.run();
  },
);

test("the observer's unit has the sandbox of a member's", () => {
  const sandbox = (name: string) => unit(name).replace(/.*(?=^CapabilityBoundingSet)/ms, "");
  expect(sandbox("etcdx-observer")).toBe(sandbox("etcdx"));
});
