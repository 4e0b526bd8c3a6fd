// SPDX-License-Identifier: Apache-2.0
//
// Records test/support/fixtures/etcd-3.7.4-users again: node test/interop/security/record-auth-log.ts

import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { listRecords } from "../../../src/core/wal/testing/list-records.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { genuineCommand } from "../../support/harness/server-command.ts";
import { recordAuthHistory } from "./auth-history.ts";

const SEED = 2;
const CALLS = 700;
/** Kept from the start of the last record: the record itself and the zeros that end the log. */
const TAIL_BYTES = 4096;
/** Offset of the first meta page's count of used pages; later pages are only preallocated. */
const PAGES_AT = 16 + 40;
const PAGE_BYTES = 4096;

const genuine = genuineCommand();
if (genuine === undefined) throw new Error("npm run interop:build first");

const target = join(import.meta.dirname, "../../support/fixtures/etcd-3.7.4-users");
rmSync(target, { recursive: true, force: true });
mkdirSync(target);
const dataDir = join(target, "whole");
const hash = await recordAuthHistory(genuine, dataDir, SEED, CALLS);
for (const name of readdirSync(join(dataDir, "member/wal"))) {
  if (!name.endsWith(".wal")) continue;
  cpSync(join(dataDir, "member/wal", name), join(target, "member/wal", name));
}
const database = readFileSync(join(dataDir, "member/snap/db"));
const pages = Math.max(
  ...[0, PAGE_BYTES].map((meta) => Number(database.readBigUInt64LE(meta + PAGES_AT))),
);
mkdirSync(join(target, "member/snap"));
writeFileSync(join(target, "member/snap/db"), database.subarray(0, pages * PAGE_BYTES));
const last = listRecords(new NodeDisk(), join(target, "member/wal")).at(-1);
if (last !== undefined) truncateSync(last.file, last.offset + TAIL_BYTES);
writeFileSync(join(target, "expected.json"), `${JSON.stringify({ hash })}\n`);
rmSync(dataDir, { recursive: true });
