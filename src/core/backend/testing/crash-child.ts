// SPDX-License-Identifier: Apache-2.0
//
// A program for the crash tests: writes entries into the given directory until it is killed, and
// reports after each commit the last durable entry.

import { writeSync } from "node:fs";
import { openLmdbBackend } from "../index.ts";

const ENTRIES_PER_COMMIT = 97;

const backend = await openLmdbBackend(process.argv[2] ?? "", {
  indexOperations: 500,
  indexPartBytes: 4000,
});
const key = Buffer.alloc(17, "_");
const value = Buffer.alloc(300, "v");
const putHead = (entry: number): void => {
  backend.put("head", Buffer.from(String((entry * 7919) % 1000)), Buffer.from(String(entry)));
};
// Adds the index rows that a crash has left out, like the index's owner.
for (let entry = backend.indexRevision + 1; entry <= backend.boundary.consistentIndex; entry++) {
  putHead(entry);
}
for (let entry = backend.boundary.consistentIndex + 1; ; entry++) {
  key.writeBigUInt64BE(BigInt(entry));
  backend.put("key", key, value);
  backend.put("auth", Buffer.from(`last ${entry % 7}`), Buffer.from(String(entry)));
  if (entry > 1) backend.delete("alarm", Buffer.from(String(entry - 1)));
  backend.put("alarm", Buffer.from(String(entry)), Buffer.alloc(0));
  putHead(entry);
  backend.indexRevision = entry;
  backend.setConsistentIndex(entry, 1);
  if (entry % ENTRIES_PER_COMMIT === 0) {
    const { consistentIndex } = await backend.commit();
    writeSync(1, `${consistentIndex}\n`);
  }
}
