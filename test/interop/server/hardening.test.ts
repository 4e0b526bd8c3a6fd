// SPDX-License-Identifier: Apache-2.0
// @module-tag operations
//
// A member in a unit with one hardening option of systemd.exec(5) at a time, beside a leader of etcd.

import { expect, test } from "vitest";
import {
  canBoot,
  LONG_TIMEOUTS,
  NO_MACHINES,
  Runbook,
  SCRIPT_MS_MAX,
} from "../../integration/docs/runbook.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";

const boots = orLeftOut(canBoot(), NO_MACHINES);
const SWITCHES = `DynamicUser LockPersonality MountAPIVFS NoNewPrivileges PrivateDevices PrivateIPC PrivateMounts
  PrivateTmp PrivateUsers ProtectClock ProtectControlGroups ProtectHome ProtectHostname ProtectKernelLogs
  ProtectKernelModules ProtectKernelTunables RemoveIPC RestrictNamespaces RestrictRealtime RestrictSUIDSGID`;
/** Without `SystemCallErrorNumber=`, a denied call kills the process. */
const DENIED_CALLS = "chown keyring memlock pkey privileged resources setuid timer";
const WORKING = [
  ...SWITCHES.split(/\s+/).map((name) => `${name}=yes`),
  ...DENIED_CALLS.split(" ").map((group) => `SystemCallFilter=~@${group}`),
  "SystemCallFilter=~@clock @cpu-emulation @debug @module @mount @obsolete @raw-io @reboot @swap",
  "SystemCallFilter=@system-service",
  "SystemCallArchitectures=native",
  "CapabilityBoundingSet=",
  "SecureBits=noroot noroot-locked",
  "KeyringMode=private",
  "UMask=0077",
  "ProtectSystem=strict",
  "ProtectHome=read-only",
  "ProtectHome=tmpfs",
  "ProtectProc=invisible",
  "ProtectProc=noaccess",
  "ProcSubset=pid",
  "RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX",
  "ReadOnlyPaths=/",
  "TemporaryFileSystem=/var:ro",
  "InaccessiblePaths=/sys",
  "InaccessiblePaths=/tmp /var/tmp /dev/shm",
  "NoExecPaths=/var /tmp",
  "NoExecPaths=/\nExecPaths=/opt /usr",
  // With the drop-in of docs/migration.md.
  "SystemCallFilter=~@aio\nSystemCallErrorNumber=EPERM",
  "LimitAS=16G",
  "LimitMEMLOCK=0",
];

const urls = (host: number): string =>
  `--listen-client-urls=http://10.0.0.${host}:2379 --advertise-client-urls=http://10.0.0.${host}:2379 ` +
  `--listen-peer-urls=http://10.0.0.${host}:2380 --initial-advertise-peer-urls=http://10.0.0.${host}:2380`;
const LEADER = "--initial-cluster=n1=http://10.0.0.1:2380";

/** The member catches up by a Raft snapshot, gets its vote, and serves each kind of long work. */
async function runMember(program: "etcd" | "etcdx", settings: string): Promise<void> {
  const book = await Runbook.create();
  const path = program === "etcd" ? "/opt/etcd/etcd" : "/opt/etcdx/bin/etcd";
  book.write(
    2,
    "/etc/systemd/system/etcd.service",
    `[Service]
    Type=notify
    User=etcd
    StateDirectory=etcd
    LimitCORE=0
    Environment=ETCD_BACKUP_DIR=/var/lib/etcd/backups ETCD_BACKUP_INTERVAL=2s ETCD_ARCHIVE=true
    ExecStart=${path} --name=n2 --data-dir=/var/lib/etcd/data ${urls(2)} ${LEADER},n2=http://10.0.0.2:2380 --initial-cluster-state=existing
    ${settings}`,
  );
  book.add(
    `${LONG_TIMEOUTS}
    ctl() { /opt/etcd/etcdctl --endpoints=10.0.0.$1:2379 "\${@:2}"; }
    pause() { systemctl is-active --quiet etcd; sleep 0.2; }
    /opt/etcd/etcd --name=n1 ${urls(1)} ${LEADER} --snapshot-count=1 --snapshot-catchup-entries=1 2>leader.log &
    until curl -sf 10.0.0.1:2379/health; do sleep 0.1; done
    id=$(ctl 1 member add n2 --learner --peer-urls=http://10.0.0.2:2380 | awk '/^Member/ { print $2 }')
    for i in 1 2 3 4; do ctl 1 put key value-$i; done
    useradd --system etcd; systemctl start etcd
    grep -q "sending database snapshot" leader.log
    until ctl 1 member promote $id; do pause; done
    until ctl 2 put other value; do pause; done
    ctl 2 snapshot save saved.db; ctl 2 compaction 5; ctl 2 defrag; ctl 2 get key | grep value-4
    for page in metrics debug/vars readyz; do curl -fsS 10.0.0.2:2379/$page >/dev/null; done
    [ ${program} = etcd ] || until ls /var/lib/etcd/backups/*.db 2>/dev/null; do pause; done
    systemctl stop etcd; [ $(systemctl show --value -p Result etcd) = success ]`,
    2,
  );
  await book.run();
}

const options = { timeout: SCRIPT_MS_MAX + 10_000 };

test.runIf(boots).each(WORKING)("a member works with %j", options, (settings) =>
  runMember("etcdx", settings),
);

/** docs/migration.md and the preflight name these. */
const STOPPING = ["MemoryDenyWriteExecute=yes", "SystemCallFilter=~@aio"];

test.runIf(boots).each(STOPPING)("only etcd starts with %j", options, async (settings) => {
  await runMember("etcd", settings);
  await expect(runMember("etcdx", settings)).rejects.toThrow("Failed to start etcd.service");
});
