// SPDX-License-Identifier: Apache-2.0

import type { Command, Program } from "../../cli/command.ts";
import { durationFlag, type Flags, textFlag } from "../../cli/flags/flag.ts";
import { UtilGroup } from "../../cli/help/command-groups.ts";
import { auditTools } from "./audit/index.ts";
import { auditSearch } from "./audit/search.ts";
import { check } from "./check.ts";
import { completion } from "./completion.ts";
import { dbGetHash } from "./db/get-hash.ts";
import { db } from "./db/index.ts";
import { dbIterateBucket } from "./db/iterate-bucket.ts";
import { dbListBucket } from "./db/list-bucket.ts";
import { dbScanKeys } from "./db/scan-keys.ts";
import { defrag } from "./defrag.ts";
import { exportDirectory } from "./export.ts";
import { hashKv } from "./hashkv.ts";
import { help } from "./help.ts";
import { migrate } from "./migrate.ts";
import { recoverCluster } from "./recover.ts";
import { rejoin } from "./rejoin.ts";
import { snapshot } from "./snapshot/index.ts";
import { list } from "./snapshot/list.ts";
import { prune } from "./snapshot/prune.ts";
import { restore } from "./snapshot/restore.ts";
import { status } from "./snapshot/status.ts";
import {
  statefulSet,
  statefulSetControl,
  statefulSetPrepare,
  statefulSetPreStop,
  statefulSetRestart,
} from "./statefulset/index.ts";
import { version } from "./version.ts";
import { walDump } from "./wal/dump.ts";
import { walTools } from "./wal/index.ts";
import { walRepair } from "./wal/repair.ts";
import { walVerify } from "./wal/verify.ts";

const LOCK_WAIT = 10_000_000_000n;

const globalFlags: Flags = {
  timeout: durationFlag(
    "timeout for locking a file in use by another process, 0 to wait forever",
    LOCK_WAIT,
  ),
  "write-out": textFlag("output format: fields, json, protobuf, simple or table", {
    char: "w",
    value: "simple",
    choices: ["fields", "json", "protobuf", "simple", "table"],
  }),
};

const commands: readonly Command[] = [
  defrag,
  hashKv,
  migrate,
  exportDirectory,
  recoverCluster,
  rejoin,
  snapshot,
  list,
  prune,
  restore,
  status,
  db,
  dbListBucket,
  dbIterateBucket,
  dbScanKeys,
  dbGetHash,
  check,
  walTools,
  walDump,
  walVerify,
  walRepair,
  auditTools,
  auditSearch,
  statefulSet,
  statefulSetPrepare,
  statefulSetControl,
  statefulSetRestart,
  statefulSetPreStop,
  version,
  completion,
  help,
];

/** The program for offline work on files, `etcdutl`. */
export const utilProgram: Program = {
  name: "etcdutl",
  summary: "A command-line tool for etcd's data directories and snapshots",
  groups: Object.values(UtilGroup),
  commands,
  globalFlags,
  repeatsErrors: true,
};
