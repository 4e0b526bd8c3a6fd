// SPDX-License-Identifier: Apache-2.0
//
// A bitwise operator or a typed array cuts a number to 32 bits, which a new cluster never notices.
// Old seeds therefore begin with counters that pass 2^31 or 2^32 during the faults.

import { META_KEYS } from "../../src/api/storage-schema.ts";
import { encodeRevision } from "../../src/base/revision-key.ts";
import { openMemoryBackend } from "../../src/core/backend/index.ts";
import { ClusterMembership } from "../../src/core/membership/index.ts";
import { encodeConfState } from "../../src/core/replica/conf-state.ts";
import { confStateOf } from "../../src/core/replica/index.ts";
import { Wal } from "../../src/core/wal/index.ts";
import { bootstrapCluster, encodeMetadata } from "../../src/member/index.ts";
import { SeededRandom } from "../support/harness/seeded-random.ts";
import { type Age, PATHS, type SimMachine } from "./contracts.ts";
import { optionsOf } from "./member-start.ts";

/** Seeds from this one on begin old. */
export const FIRST_OLD_SEED = 4_000_000_000;

/** Undefined for a new cluster. Takes random numbers of its own, so the age changes no fault. */
export function drawAge(seed: number): Age | undefined {
  if (seed < FIRST_OLD_SEED) return undefined;
  const random = new SeededRandom(seed - FIRST_OLD_SEED);
  const below = (distanceMax: number): number =>
    2 ** (31 + (seed % 2)) - 1 - random.intBelow(distanceMax);
  return { index: below(100), term: below(3), revision: below(50), uptimeMs: below(12_000) };
}

/** Gives a founder the disks of a member that has stopped after a compaction and a Raft snapshot. */
export async function writeOldMember(machine: SimMachine, age: Age): Promise<void> {
  const { index, term, revision } = age;
  const { members, identity } = bootstrapCluster(machine.world.founders, machine.name, "sim");
  const confState = confStateOf(members);
  const backend = openMemoryBackend(machine.store);
  const membership = new ClusterMembership(backend);
  for (const member of members) membership.change({ kind: "add", member });
  backend.put("meta", META_KEYS.confState, encodeConfState(confState));
  backend.put("meta", META_KEYS.scheduledCompactRevision, encodeRevision(revision, 0));
  backend.put("meta", META_KEYS.finishedCompactRevision, encodeRevision(revision, 0));
  backend.setConsistentIndex(index, term);
  await backend.commit();
  await backend.close();
  const wal = Wal.create(machine.disk, PATHS.wal, encodeMetadata(identity), optionsOf(machine).wal);
  wal.saveSnapshot(index, term, confState);
  wal.append({ term, vote: 0n, commit: index }, []);
  wal.syncNow();
  wal.close();
  machine.world.judge.onConfiguration(index, confState);
}
