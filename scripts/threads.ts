// SPDX-License-Identifier: Apache-2.0

/** Modules that run as threads or child processes, by the names that `threadUrl` uses. */
export const threads: Readonly<Record<string, string>> = {
  /** Writes the store. */
  "lmdb-writer": "src/core/backend/lmdb/lmdb-writer.ts",
  /** Writes and syncs the WAL. */
  "write-loop": "src/platform/write-loop.ts",
  /** Exports the store. */
  "export-thread": "src/member/conversion/export-thread.ts",
  /** Creates a store from a database received from a leader. */
  "import-thread": "src/member/conversion/import-thread.ts",
  /** Builds directories for the offline program. */
  "build-thread": "src/offline/build/build-thread.ts",
  /** Replays an archive for a command that reads it. */
  "archive-thread": "src/recovery/history/archive-thread.ts",
  /** Owns the backup directory. */
  "backup-process": "src/recovery/save/backup-process.ts",
  /** Copies the backup directory to a bucket. */
  "bucket-process": "src/recovery/save/bucket-process.ts",
  /** Downloads a member's snapshot for `etcdx backup`. */
  "snapshot-thread": "src/recovery/record/snapshot-thread.ts",
  /** Writes the audit log. */
  "audit-process": "src/server/audit/audit-process.ts",
  /** Writes a file of the server log. */
  "log-process": "src/server/telemetry/log-process.ts",
  /** Reads certificates, keys and the configuration file again. */
  "reader-process": "src/platform/reader-process.ts",
  /** Hashes passwords. */
  "password-thread": "src/server/auth/password-thread.ts",
  /** Serves connections of clients. */
  "client-thread": "src/server/clients/client-thread.ts",
};
