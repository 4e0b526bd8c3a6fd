// SPDX-License-Identifier: Apache-2.0
//
// Runs before each test file. Client threads are off by default, so the servers of every other file
// get them, which tests both configurations. SWAP_THREADS=1 gives each file the other configuration.

import { basename } from "node:path";
import { crc32 } from "node:zlib";
import { expect } from "vitest";

const half = crc32(basename(expect.getState().testPath ?? "")) % 2;
const swap = process.env["SWAP_THREADS"] === "1" ? 1 : 0;
process.env["TEST_CLIENT_THREADS"] = half === swap ? "0" : "2";
