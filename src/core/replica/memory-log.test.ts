// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { InternalRaftRequest } from "../../api/gen/etcdserverpb.ts";
import { EMPTY_CONF_STATE, EntryType, MemoryStorage } from "../raft/index.ts";
import { CATCHUP_BYTES_MAX, HELD_LOG_BYTES_MAX, MEMORY_LOG_BYTES_MAX } from "./limits.ts";
import { MemoryLog, type MemoryLogOptions } from "./memory-log.ts";

const MIB = 1024 * 1024;
const three = { ...EMPTY_CONF_STATE, voters: [1n, 2n, 3n] };
const alone = { ...EMPTY_CONF_STATE, voters: [1n] };

/** A log that gets entries of this size, each applied at once. */
function logOf(confState: typeof three, dataBytes: number, options: Partial<MemoryLogOptions>) {
  const storage = new MemoryStorage();
  const log = new MemoryLog({ storage, catchupEntries: 5000, ...options });
  const data = new Uint8Array(dataBytes);
  return {
    log,
    storage,
    apply(count: number): number {
      for (let at = 0; at < count; at++) {
        const index = storage.lastIndex() + 1;
        storage.append([{ type: EntryType.normal, term: 1, index, data }]);
        log.compact(index, confState, 0);
      }
      return storage.lastIndex() + 1 - storage.firstIndex();
    },
  };
}

test("small entries are kept up to a size, but 5,000 in any case", () => {
  const options = { catchupBytes: CATCHUP_BYTES_MAX };
  expect(logOf(three, 100, options).apply(20_000)).toBe(20_000);
  expect(logOf(three, 20_000, options).apply(8000)).toBeLessThan(5200);
  expect(logOf(alone, 100, options).apply(8000)).toBeLessThan(5200);
});

test("large entries fill the memory to a limit", () => {
  const options = { catchupBytes: CATCHUP_BYTES_MAX };
  const kept = logOf(three, MIB, options).apply(1000);
  expect(kept).toBeLessThanOrEqual(MEMORY_LOG_BYTES_MAX / MIB);
  expect(kept).toBeGreaterThan(MEMORY_LOG_BYTES_MAX / MIB / 2);
  expect(logOf(alone, MIB, options).apply(1000)).toBeLessThanOrEqual(CATCHUP_BYTES_MAX / MIB);
});

test("a member that receives a state needs what comes after it", () => {
  const { log, apply } = logOf(three, MIB, { catchupBytes: CATCHUP_BYTES_MAX });
  log.stateIsSent(2n);
  expect(apply(500)).toBe(500);
  expect(apply(500)).toBeLessThanOrEqual(HELD_LOG_BYTES_MAX / MIB);
});

test("a configured number of entries holds whatever their size is", () => {
  expect(logOf(three, MIB, {}).apply(1000)).toBe(1000);
});

test("entries that all members have are dropped down to a size, and others are kept", () => {
  const options = { catchupBytes: CATCHUP_BYTES_MAX, spareBytes: 100_000 };
  const { log, storage, apply } = logOf(three, 1000, options);
  apply(20_000);
  const firstAt = (replicatedIndex: number, appliedIndex = 20_000): number => {
    log.replicatedIndex = replicatedIndex;
    log.dropReplicated(appliedIndex, three);
    return storage.firstIndex();
  };
  expect(firstAt(0)).toBe(1);
  expect(firstAt(3000, 2000)).toBe(2001);
  expect(firstAt(3000)).toBe(3001);
  expect(firstAt(20_000)).toBe(19_901);
});

test("of tiny entries that all members have, 5,000 are kept", () => {
  const { log, storage, apply } = logOf(three, 1, { catchupBytes: MIB, spareBytes: MIB });
  log.replicatedIndex = apply(20_000);
  log.dropReplicated(20_000, three);
  expect(storage.firstIndex()).toBe(15_001);
});

test.each([
  [1978, 1],
  [1979, 3],
])("after a start with a name of %i bytes in entry 2, the log begins at %i", (bytes, first) => {
  const storage = new MemoryStorage();
  for (const name of ["a", "b".repeat(bytes), "c"]) {
    const data = InternalRaftRequest.encode({ header: { ID: 1n }, authRoleAdd: { name } });
    storage.append([{ type: EntryType.normal, term: 1, index: storage.lastIndex() + 1, data }]);
  }
  const log = new MemoryLog({ storage, catchupEntries: 5000 });
  log.dropLongNames(1, three);
  expect(storage.firstIndex()).toBe(1);
  log.dropLongNames(3, three);
  expect(storage.firstIndex()).toBe(first);
});
