// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SimDisk } from "../../../../test/support/harness/sim-disk.ts";
import { ChecksumWriter, decodeChecksums } from "./checksum-file.ts";
import { PageChecksums } from "./checksums.ts";
import { META_FREE_TABLE, META_LAST_PAGE } from "./format.ts";

const PAGE = 2;

/** ADR 46, invariant 2: a transaction is acknowledged only after its checksums are durable. */
test.each([[["rewrite"]], [["rewrite", "append"]], [["rewrite", "append", "rewrite"]]])(
  "a power failure after %j loses no checksum",
  (calls) => {
    for (let seed = 1; seed <= 20; seed++) {
      const disk = new SimDisk();
      disk.makeDirectory("/store");
      const checksums = new PageChecksums();
      checksums.state.set(
        new Uint8Array(BigUint64Array.of(BigInt(PAGE)).buffer),
        META_LAST_PAGE - META_FREE_TABLE,
      );
      const writer = new ChecksumWriter(disk, "/store", checksums);
      for (const [at, call] of calls.entries()) {
        checksums.set(PAGE, at + 1);
        if (call === "append") writer.append([{ first: PAGE, count: 1 }]);
        else writer.rewrite();
      }
      disk.crash({ seed });
      const saved = decodeChecksums(disk.readFile("/store/checksums"));
      expect(saved?.checksumOf(PAGE), `seed ${seed}`).toBe(calls.length);
    }
  },
);
