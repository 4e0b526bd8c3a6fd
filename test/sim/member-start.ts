// SPDX-License-Identifier: Apache-2.0

import { META_KEYS } from "../../src/api/storage-schema.ts";
import { silentLogger } from "../../src/base/contracts/logger.ts";
import { type Backend, openMemoryBackend } from "../../src/core/backend/index.ts";
import { type ConfState, EMPTY_CONF_STATE } from "../../src/core/raft/index.ts";
import { decodeConfState } from "../../src/core/replica/conf-state.ts";
import { lastValidSnapshot, Wal } from "../../src/core/wal/index.ts";
import {
  foundMember,
  joinMember,
  type StateOptions,
} from "../../src/server/bootstrap/member-state.ts";
import { reopenMember } from "../../src/server/bootstrap/testing/reopen-member.ts";
import { watchCommits } from "./checkers/early-apply.ts";
import { type OpenedMember, PATHS, type SimMachine } from "./contracts.ts";
import type { MachineTimers } from "./timers.ts";

/** Small segments, so that short runs fill and purge several. */
const WAL_OPTIONS = { segmentBytes: 8 * 1024 };
/** Starting a segment takes several syncs, which a slow disk should rarely have to do. */
const SLOW_WAL_OPTIONS = { segmentBytes: 256 * 1024 };
/** The maximum duration of a commit of the store, and of one step for its index. */
const STORE_MS_MAX = 100;
const INDEX_STEP_MS_MAX = 5;
/** The maximum duration of opening another store. */
const OPENING_MS_MAX = 200;
const CLUSTER_ID = 0xc1n;

/** Opens or creates the log and the store of this machine's member. */
export function openMember(machine: SimMachine, timers: MachineTimers): OpenedMember {
  const { disk, world } = machine;
  const { syncMs } = world.tuning;
  disk.aside = (run) => {
    const tookMs = syncMs * (0.2 + machine.random.intBelow(1000) / 500);
    timers.beside(tookMs + delayOf(machine, machine.stallMs), run);
  };
  disk.isSlow = () => delayOf(machine, machine.stallMs) > 0;
  disk.beforeChange = () => machine.step();
  const isNew = !Wal.exists(disk, PATHS.wal);
  if (!isNew && takeReceived(machine, lastValidSnapshot(disk, PATHS.wal)?.index ?? 0)) {
    // The log had recorded a state that had not replaced the store yet.
    world.coverage.saw("a member crashed between a snapshot's record and its store");
  }
  const backend = openStore(machine, timers);
  watchCommits(machine, backend);
  if (!isNew) return reopen(machine, backend);
  return machine.isFounder ? found(machine, backend) : join(machine, backend);
}

function delayOf({ world, stallEndMs }: SimMachine, stallMs: number): number {
  return Math.max(Math.min(stallMs, stallEndMs - world.schedule.nowMs), 0);
}

/** Commits take time, and the key index is committed in steps that a crash may separate. */
function openStore(machine: SimMachine, timers: MachineTimers): Backend {
  const { life } = machine;
  const takes = (msMax: number, delayMs = 0): Promise<void> =>
    new Promise((resolve) => {
      timers.beside(delayMs + (msMax * (1 + machine.random.intBelow(100))) / 100, resolve);
    });
  return openMemoryBackend(machine.store, {
    indexOperations: machine.world.tuning.indexOperations,
    beforeWrite: () => {
      if (machine.life === life) machine.guard(() => machine.world.judge.onStoreWrite(machine));
      return takes(STORE_MS_MAX, delayOf(machine, machine.storeStallMs));
    },
    beforeIndexOperation: () => {
      machine.isIndexing = true;
      return takes(INDEX_STEP_MS_MAX);
    },
  });
}

/** Opens a state received from a leader, once the log has recorded it. */
export async function openReceivedStore(
  machine: SimMachine,
  timers: MachineTimers,
  index: number,
): Promise<Backend> {
  const due = machine.crashInstalling;
  machine.crashInstalling = undefined;
  if (due !== undefined) {
    machine.crash(due.kind, due.downMs);
    return new Promise(() => {});
  }
  takeReceived(machine, index);
  machine.world.coverage.saw("a snapshot was installed");
  machine.world.transcript.note("installed", machine.number, index);
  const backend = openStore(machine, timers);
  await new Promise<void>((resolve) => {
    timers.beside(machine.random.intBelow(OPENING_MS_MAX), resolve);
  });
  return backend;
}

/** Replaces the store with the state received for this entry; returns false if there is none. */
function takeReceived(machine: SimMachine, index: number): boolean {
  const { received } = machine;
  const store = received.get(index);
  // Keep later ones: the log may not have recorded them yet.
  for (const each of received.keys()) if (each <= index) received.delete(each);
  if (store === undefined) return false;
  machine.store = store;
  return true;
}

function found(machine: SimMachine, backend: Backend): OpenedMember {
  const members = machine.world.founders;
  const founding = { members, name: machine.name, token: "sim", ...optionsOf(machine) };
  const state = foundMember(machine.disk, PATHS, backend, founding);
  return { state, backend, found: undefined };
}

/** A member that joins a running cluster starts empty: it gets everything from the leader. */
function join(machine: SimMachine, backend: Backend): OpenedMember {
  const identity = { memberId: machine.id, clusterId: CLUSTER_ID };
  const joining = { identity, members: [] };
  const state = joinMember(machine.disk, PATHS, backend, joining, optionsOf(machine));
  return { state, backend, found: undefined };
}

export function optionsOf({ world }: SimMachine): StateOptions {
  return {
    wal: world.slowness ? SLOW_WAL_OPTIONS : WAL_OPTIONS,
    learnersMax: world.tuning.learnersMax,
  };
}

function reopen(machine: SimMachine, backend: Backend): OpenedMember {
  const { disk, world } = machine;
  const start = lastValidSnapshot(disk, PATHS.wal) ?? { index: 0, term: 0 };
  let torn = false;
  const logger = {
    ...silentLogger,
    log: (_level: unknown, _caller: unknown, text: string) => {
      if (text.startsWith("truncated")) torn = true;
    },
  };
  const reopened = reopenMember(disk, PATHS, backend, logger, optionsOf(machine));
  if (torn) world.coverage.saw("a crash tore the end of a log");
  const { storage, appliedIndex } = reopened;
  storage.setConfState(storedConfState(backend));
  if (storage.lastIndex() > appliedIndex) {
    world.coverage.saw("a member replayed its log behind the store");
  }
  const entries =
    storage.lastIndex() < storage.firstIndex()
      ? []
      : storage.entries(storage.firstIndex(), storage.lastIndex() + 1, Number.POSITIVE_INFINITY);
  const { hardState } = storage.initialState();
  const found = {
    base: start.index,
    baseTerm: start.term,
    entries: typeof entries === "string" ? [] : entries,
    hardState,
  };
  return { state: reopened, backend, found };
}

/** The configuration at the backend's consistent index; the empty one before any change. */
function storedConfState(backend: Backend): ConfState {
  const row = backend.get("meta", META_KEYS.confState);
  return row === undefined ? EMPTY_CONF_STATE : decodeConfState(row);
}
