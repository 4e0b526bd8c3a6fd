// SPDX-License-Identifier: Apache-2.0

import { spawnSync } from "node:child_process";
import { appendFileSync, globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { freezeCommand, SmallDisk } from "../../test/support/harness/small-disk.ts";
import { LineProcess } from "../line-process.ts";
import { isEtcdx, toolOf } from "../servers.ts";
import { EITHER_ROLE, evidence, FAULTY, type Fault, faultyProcess } from "./fault.ts";

const SLOW_WRITE_MS = 300;
const SAMPLE_MS = 500;
/** Where the kernel lets a thread wait for a frozen file system. */
const FROZEN_WAIT = /percpu_rwsem_wait|sb_start_write/;

/** The mount ends with the trial's mount namespace. */
export async function mountDisk(path: string): Promise<SmallDisk> {
  const disk = await SmallDisk.mount(path);
  // Also after a crash: a process that waits for a frozen file system cannot be killed.
  process.once("exit", () => thaw(disk));
  return disk;
}

export function thaw(disk: SmallDisk): void {
  // This fails if the file system is not frozen.
  spawnSync(...freezeCommand("--unfreeze", disk.path));
}

/** The trial has its own PID namespace, so this sees no other cluster. */
function isAnyThreadFrozen(): boolean {
  return globSync("/proc/[0-9]*/task/*/wchan").some((path) => {
    try {
      return FROZEN_WAIT.test(readFileSync(path, "latin1"));
    } catch {
      // The thread has exited.
      return false;
    }
  });
}

/** Freezes the disk for `ms`, in stalls of `stallMs`. */
async function stall(disk: SmallDisk, ms: number, stallMs: number, undo: AsyncDisposableStack) {
  const samples: boolean[] = [];
  const sampling = setInterval(() => samples.push(isAnyThreadFrozen()), SAMPLE_MS);
  undo.defer(() => thaw(disk));
  // In steps, so that an interrupted trial does not freeze the disk again.
  for (const endMs = performance.now() + ms; performance.now() < endMs && !undo.disposed;) {
    await disk.beSlow(1, stallMs);
  }
  clearInterval(sampling);
  const percent = Math.round((100 * samples.filter(Boolean).length) / samples.length);
  return evidence(percent > 0, `a write was blocked ${percent} % of the time`);
}

function walFault(name: string, text: string, stallMs?: number): Fault {
  return {
    name,
    text,
    targets: EITHER_ROLE,
    async prepare(context) {
      const disk = await mountDisk(join(context.directory, "disk"));
      return {
        argsOf: (at) => (at === FAULTY ? [`--wal-dir=${disk.path}/wal`] : []),
        apply: (_, ms, undo) => stall(disk, ms, stallMs ?? ms, undo),
      };
    },
  };
}

const stalledStore: Fault = {
  name: "stalled-store",
  text: "The file system of the member's data directory is frozen; its WAL and backups are on another one.",
  targets: EITHER_ROLE,
  async prepare(context) {
    const { directory, server } = context;
    const disk = await mountDisk(join(context.directory, "disk"));
    const backups = isEtcdx(server) ? [`--backup-dir=${directory}/backups`] : [];
    const flags = [`--data-dir=${disk.path}/data`, `--wal-dir=${directory}/wal`, ...backups];
    return {
      argsOf: (at) => (at === FAULTY ? flags : []),
      apply: (_, ms, undo) => stall(disk, ms, ms, undo),
    };
  },
};

/** Takes the blocks that `fill` has left, and those that were freed since. */
function takeFreeBlocks(disk: SmallDisk): void {
  try {
    for (;;) appendFileSync(join(disk.path, "rest"), Buffer.alloc(4096));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
  }
}

const fullDisk: Fault = {
  name: "full-disk",
  text: "The file system with all files of the member is full, and stays so. A member that exits is not restarted.",
  targets: EITHER_ROLE,
  async prepare(context) {
    const disk = await mountDisk(join(context.directory, "disk"));
    return {
      beforeStart: ([member]) => {
        if (member) member.dataDir = join(disk.path, "data");
      },
      async apply(cluster, ms) {
        await disk.fill();
        for (const endMs = performance.now() + ms; performance.now() < endMs;) {
          takeFreeBlocks(disk);
          await delay(SAMPLE_MS);
        }
        const { log, hasExited } = faultyProcess(cluster);
        const isLogged = /no space left|ENOSPC/i.test(log);
        const state = hasExited ? "exited" : "kept running";
        return evidence(isLogged || hasExited, `${isLogged ? "logged ENOSPC, " : ""}${state}`);
      },
    };
  },
};

const hungBackupVolume: Fault = {
  name: "hung-backup-volume",
  text: "The file system of the shared `--backup-dir` is frozen, with a backup due every 2 s. etcd has no scheduled backups, so `etcdctl snapshot save` writes there.",
  targets: ["cluster"],
  async prepare(context) {
    const { server } = context;
    const disk = await mountDisk(join(context.directory, "disk"));
    const flags = [`--backup-dir=${disk.path}/backups`, "--backup-interval=2s"];
    return {
      argsOf: () => (isEtcdx(server) ? flags : []),
      apply(cluster, ms, undo) {
        if (!isEtcdx(server)) {
          const save = [
            "snapshot",
            "save",
            `${disk.path}/db`,
            `--endpoints=${cluster.endpoints[0]}`,
          ];
          const later = ["sh", "-c", 'sleep 2; exec "$@"', "sh"];
          const job = new LineProcess("etcdctl", [...later, ...toolOf(server, "ctl"), ...save]);
          undo.defer(() => job.kill());
        }
        return stall(disk, ms, ms, undo);
      },
    };
  },
};

export const diskFaults: readonly Fault[] = [
  walFault("stalled-wal", "The file system of the member's `--wal-dir` is frozen."),
  walFault(
    "slow-wal",
    `The file system of the member's \`--wal-dir\` is frozen again and again, for ${SLOW_WRITE_MS} ms each time.`,
    SLOW_WRITE_MS,
  ),
  stalledStore,
  fullDisk,
  hungBackupVolume,
];
