// SPDX-License-Identifier: Apache-2.0
//
// A member waits for no volume other than those of its store and its WAL (ADR 42).

import { isTestFile, resolveImport, type Violation } from "./source-files.ts";
import { asNode, type ParsedFile, walk } from "./syntax.ts";

export interface VolumeRules {
  /** Modules that run only in a child process. */
  readonly childOnly: readonly string[];
  /** Files that may access files from a member's own threads, each with the reason. */
  readonly allowed: Readonly<Record<string, string>>;
}

const DATA = "the data or WAL directory";
const START = "input without which the program cannot start, read once";
const SYSTEM = "/proc, /dev, or the files of the program or the system";

export const volumeRules: VolumeRules = {
  childOnly: [
    "src/platform/reader-process.ts",
    "src/server/audit/audit-file.ts",
    "src/server/audit/audit-process.ts",
    "src/recovery/save/archive-service.ts",
    "src/recovery/save/archive-writer.ts",
    "src/recovery/save/backup-directory.ts",
    "src/recovery/save/backup-process.ts",
    "src/recovery/save/bucket-contents.ts",
    "src/recovery/save/bucket-mirror.ts",
    "src/recovery/save/bucket-position.ts",
    "src/recovery/save/bucket-process.ts",
    "src/recovery/save/known-files.ts",
    "src/recovery/save/own-log.ts",
    "src/recovery/save/retention.ts",
    "src/server/telemetry/log-process.ts",
    "src/server/telemetry/rotating-file.ts",
  ],
  allowed: {
    "src/commands/server/discovery.ts": START,
    "src/commands/server/run.ts": START,
    "src/server/assembly/assembly.ts": DATA,
    "src/server/assembly/migration-preflight.ts": DATA,
    "src/server/assembly/etcd.ts": DATA,
    "src/server/assembly/member-jobs.ts": DATA,
    "src/server/assembly/observer/snapshot-pacing.ts": DATA,
    "src/server/assembly/start-problems.ts": "--check-config, which starts no member",
    "src/server/assembly/store-file.ts": DATA,
    "src/recovery/save/backup-space.ts": "the main thread passes only the data or WAL directory",
    "src/server/bootstrap/discovery/registry.ts": START,
    "src/server/http/profile-frames.ts": SYSTEM,
    "src/server/net/listener.ts": "the file of a unix socket, before listening",
    "src/server/telemetry/descriptor-output.ts": "non-blocking descriptors, or the data volume",
    "src/server/telemetry/log-outputs.ts": "descriptors that are already open",
    "src/server/telemetry/process-metrics.ts": SYSTEM,
    "src/server/telemetry/process-output.ts": "a non-blocking socket",
    "src/server/proxy/grpc-proxy.ts": START,
    "src/server/tls/own-certificates.ts": "--check-config, which starts no member",
    "src/server/tls/self-signed.ts": DATA,
  },
};

const MEMBER_CODE = /^src\/(?:server|commands\/server)\//;
const FILE_ACCESS =
  /^(?:node:)?fs(?:\/promises)?$|^src\/platform\/(?:node-disk|disk-space|file-versions|make-directories|sync-path|tls\/reusable)\.ts$/;

/** Imports and re-exports that remain at runtime. */
function valueImports(file: ParsedFile): { readonly target: string; readonly line: number }[] {
  const found: { target: string; line: number }[] = [];
  walk(file.root, (node) => {
    const specifier = asNode(node["source"])?.["value"];
    const isType = node["importKind"] === "type" || node["exportKind"] === "type";
    if (typeof specifier !== "string" || isType || node.type === "TSImportType") return;
    const target = specifier.startsWith(".") ? resolveImport(file.path, specifier) : specifier;
    found.push({ target, line: file.lineOf(node.start) });
  });
  return found;
}

export function checkVolumes(files: readonly ParsedFile[], rules: VolumeRules): Violation[] {
  return files.flatMap((file) => {
    const { path } = file;
    if (!path.startsWith("src/") || isTestFile(path) || rules.childOnly.includes(path)) return [];
    const mayAccess = !MEMBER_CODE.test(path) || path in rules.allowed;
    return valueImports(file).flatMap(({ target, line }) => {
      if (rules.childOnly.includes(target))
        return [{ path, line, message: `${target} runs only in a child process` }];
      if (mayAccess || !FILE_ACCESS.test(target)) return [];
      const message = `${target} can wait for a hung volume: use a WorkerProcess (ADR 42)`;
      return [{ path, line, message }];
    });
  });
}
