// SPDX-License-Identifier: Apache-2.0

import { fingerprintOf } from "../../../src/core/archive/index.ts";
import {
  EMPTY_CONF_STATE,
  type Entry,
  EntryType,
  encodeConfChange,
  encoded,
} from "../../../src/core/raft/index.ts";
import { confChangeOf } from "../../../src/core/replica/index.ts";
import { listSegments, Wal, WalTail } from "../../../src/core/wal/index.ts";
import { dataPaths } from "../../../src/member/index.ts";
import type { SimClock } from "../../support/harness/sim-clock.ts";
import { SimDisk } from "../../support/harness/sim-disk.ts";

export const PATHS = dataPaths("/data", undefined);
const WAL_FILE_BYTES = 1024;

/** A committed entry, with what only the model knows about it. */
export interface Committed extends Entry {
  readonly fingerprint: number;
  readonly revision: number;
  readonly isWrite: boolean;
  readonly monotonicMs: number;
  /** Also across a restore, where the indexes begin again. */
  readonly previous: Committed | undefined;
}

export interface Settings {
  readonly hasArchive: boolean;
  readonly hasBucket: boolean;
  readonly isEncrypted: boolean;
  readonly keep: number;
}

export interface Machine {
  readonly memberId: bigint;
  readonly disk: SimDisk;
  readonly wal: Wal;
  /** The last entry of the Raft snapshot with which it has joined; 0 for a founding member. */
  readonly joinedAt: number;
  hasStarted: boolean;
}

/** A Raft log, and the disks of its members. */
export class SimCluster {
  readonly id: bigint;
  readonly log: Committed[];
  readonly machines: Machine[];
  readonly clock: SimClock;
  settings: Settings;
  leaderId = 1n;
  term = 1;
  last: Committed | undefined;
  revision = 1;

  constructor(
    id: bigint,
    disks: ReadonlyMap<bigint, SimDisk>,
    clock: SimClock,
    settings: Settings,
    log: readonly Committed[] = [],
  ) {
    this.id = id;
    this.clock = clock;
    this.settings = settings;
    this.log = [...log];
    this.machines = [...disks].map(([memberId, disk]) => newMachine(memberId, disk));
    for (const { wal } of this.machines) for (const entry of log) append(wal, entry);
  }

  get position() {
    return { index: this.log.length, revision: this.revision };
  }

  /** @param requestId unique among all clusters */
  commit(requestId: bigint, isWrite: boolean): Committed {
    const data = encoded(encodeConfChange, confChangeOf(requestId, { kind: "remove", id: 9n }));
    const entry = { type: EntryType.confChange, term: this.term, index: this.log.length + 1, data };
    this.revision += Number(isWrite);
    const [monotonicMs, fingerprint] = [this.clock.monotonicMs(), fingerprintOf(entry)];
    this.last = {
      ...entry,
      fingerprint,
      revision: this.revision,
      isWrite,
      monotonicMs,
      previous: this.last,
    };
    this.log.push(this.last);
    for (const { wal } of this.machines) append(wal, this.last);
    return this.last;
  }

  /** A new host with a new member ID takes the place of one, and receives a Raft snapshot. */
  replace(old: Machine): void {
    const memberId = this.machines.reduce((id, each) => id + each.memberId, 1n);
    const machine = { ...newMachine(memberId, new SimDisk()), joinedAt: this.log.length };
    machine.wal.saveSnapshot(this.log.length, this.term, EMPTY_CONF_STATE);
    this.machines[this.machines.indexOf(old)] = machine;
  }

  /** Deletes all WAL files but the last two. */
  purge(): void {
    for (const { disk } of this.machines)
      for (const { name } of listSegments(disk, PATHS.wal).slice(0, -2))
        disk.removeFile(`${PATHS.wal}/${name}`);
  }

  /** Whether the WAL of some member lacks this entry. */
  hasPurged(index: number): boolean {
    return this.machines.some(({ disk }) => {
      const [oldest] = new WalTail(disk, PATHS.wal, 1).read(this.log.length, 1);
      return index < (oldest?.index ?? Infinity);
    });
  }

  /** Copies all disks, with or without the backup directories. */
  copy(clock: SimClock, hasBackups: boolean): SimCluster {
    const disks = this.machines.map(({ memberId, disk }) => {
      const copy = new SimDisk();
      for (const path of hasBackups ? ["/data", "/backups"] : ["/data"]) copyTree(disk, copy, path);
      return [memberId, copy] as const;
    });
    const { term, last, revision } = this;
    return Object.assign(new SimCluster(this.id, new Map(disks), clock, this.settings, this.log), {
      term,
      last,
      revision,
    });
  }
}

function newMachine(memberId: bigint, disk: SimDisk): Machine {
  disk.makeDirectory(PATHS.member);
  const wal = Wal.create(disk, PATHS.wal, new Uint8Array(), { segmentBytes: WAL_FILE_BYTES });
  return { memberId, disk, wal, joinedAt: 0, hasStarted: false };
}

function append(wal: Wal, entry: Entry): void {
  wal.append({ term: entry.term, vote: 0n, commit: entry.index }, [entry]);
  wal.syncNow();
}

function copyTree(from: SimDisk, to: SimDisk, path: string): void {
  const stat = from.stat(path);
  if (path === PATHS.wal || stat === undefined) return;
  if (!stat.isDirectory) return to.placeFile(path, from.readFile(path));
  for (const name of from.list(path)) copyTree(from, to, `${path}/${name}`);
}
