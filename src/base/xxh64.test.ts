// SPDX-License-Identifier: Apache-2.0

import { constants, zstdCompressSync } from "node:zlib";
import { expect, test } from "vitest";
import { xxh64Low } from "./xxh64.ts";

test.each([32, 64, 4096, 65_536])(
  "%i bytes have the checksum that Zstandard gives them",
  (length) => {
    for (const factor of [0, 1, 251]) {
      const bytes = Uint8Array.from({ length }, (_, at) => (at * factor) ^ (factor && at >> 8));
      const frame = zstdCompressSync(bytes, { params: { [constants.ZSTD_c_checksumFlag]: 1 } });
      expect(xxh64Low(bytes)).toBe(frame.readUInt32LE(frame.length - 4));
    }
  },
);
