// SPDX-License-Identifier: Apache-2.0
// @module-tag operations
//
// All hosts of an `etcdx init` cluster are lost under writes, and the manual brings it back.

import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { onTestFinished, test } from "vitest";
import { requireFreshBuild } from "../../support/harness/fresh-build.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { findRclone, NO_RCLONE, S3Server } from "../../support/harness/s3-server.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import { canBoot, LONG_TIMEOUTS, NO_MACHINES, Runbook, SCRIPT_MS_MAX } from "./runbook.ts";

const boots = orLeftOut(canBoot(), NO_MACHINES);
const canRun =
  boots &&
  orLeftOut(isThorough, "the manual's longer procedures need THOROUGH=1") &&
  orLeftOut(findRclone() !== undefined, NO_RCLONE);

/** Kills every process of a member, as a power failure does, and removes its files. */
const LOSE_HOST =
  "systemctl kill --signal=KILL etcdx; systemctl stop etcdx; rm -r /var/lib/etcdx /root/$NAME";

test.runIf(canRun)(
  "new hosts get the uploaded writes, with users and leases",
  { timeout: SCRIPT_MS_MAX + 10_000 },
  async () => {
    requireFreshBuild();
    const s3 = await S3Server.start(tempDir(), "my-backups");
    onTestFinished(() => s3[Symbol.asyncDispose]());
    const key = await generateX25519Identity();
    const variables = Object.entries(s3.environment).map(([name, value]) => `${name}=${value}`);
    const book = await Runbook.create();
    book.add(LONG_TIMEOUTS);
    book.add(`echo ${key} >backup.key; printf '%s\\n' ${variables.join(" ")} >aws.env
    follow_printed etcdx init n1=10.0.0.1:2379 n2=10.0.0.2:2379 n3=10.0.0.3:2379 \\
      --backup-to s3://my-backups/etcd --backup-recipients ${await identityToRecipient(key)} --environment-file aws.env
    follow_printed etcdx init add-client app
    # A renewal keeps what was edited on a machine, and installs what was edited in the directory.
    echo ROTATED=1 | tee -a $MACHINES/n1/etc/etcdx/environment etcdx-cluster/n2/environment
    echo 'max-txn-ops: 200' >>etcdx-cluster/n3/etcdx.yml
    follow_printed etcdx init renew
    [ $(cat $MACHINES/n?/etc/etcdx/environment | grep -c ROTATED) = 2 ] || exit 1
    grep -q max-txn-ops $MACHINES/n3/etc/etcdx.yml
    lease=$(etcdx ctl lease grant 3600 | cut -d' ' -f2); etcdx ctl put leased v --lease=$lease
    # Each acknowledged write is noted with its revision.
    (for ((n = 1; ; n++)); do
      response=$(etcdx ctl put w/$n v -w json 2>/dev/null) || continue
      echo w/$n $(grep -Po '"revision":\\K\\d+' <<<"$response"); sleep 0.5
    done >written) &
    writer=$! bucket=${s3.pathOf("s3://my-backups/etcd")}
    uploaded() { ls $bucket/archive | grep -Po '\\d+(?=-\\w+\\.seg\\.age$)' | sort -n | tail -1; }
    until [ -s written ] && ls $bucket/*.db.age && revision=$(uploaded) &&
      [ $revision -gt $(head -1 written | cut -d' ' -f2) ]; do sleep 0.5; done >/dev/null 2>&1`);
    book.add('grep -q \'"op":"auth.enable"\' $MACHINES/n?/var/lib/etcdx/audit.log');
    for (const machine of [1, 2, 3]) book.add(LOSE_HOST, machine);
    book.add("kill $writer $(cat /proc/$writer/task/*/children) || true");

    // Without a restore, members that have kept only their configuration must wait.
    for (const machine of [1, 2, 3]) book.add("systemctl start --no-block etcdx", machine);
    for (const machine of [1, 2, 3]) book.add('logged etcdx "no running member responds"', machine);
    for (const machine of [1, 2, 3])
      book.add(
        "systemctl disable --now etcdx; userdel etcdx; rm -r /var/lib/etcdx /etc/etcdx* /etc/systemd/system/etcdx.service",
        machine,
      );

    book.follow("restore.md", "New hosts");
    book.add(`etcdx ctl get --prefix w/ --keys-only | sort >restored
    awk -v last=$revision '$2 <= last { print $1 }' written | sort >needed
    [ -s needed ] && [ -z "$(comm -13 restored needed)" ] || exit 1
    etcdx ctl auth status | grep true
    etcdx ctl lease timetolive $lease --keys | grep -F '[leased]'
    etcdx ctl --client-config=etcdx-cluster/clients/app/client.json get /app/greeting | grep hello`);

    book.follow("restore.md", "Rehearse a restore");
    book.add(`etcdx ctl --client-config=trial/admin/client.json get /app/greeting | grep hello
    on 4 'logged etcdx "made a backup"'
    ssh root@10.0.0.4 systemctl stop etcdx
    trial=$(cat $MACHINES/n4/var/lib/etcdx/data/member/history)
    [ -z "$(find $bucket -name "*$trial*")" ] || exit 1`);
    await book.run();
  },
);
