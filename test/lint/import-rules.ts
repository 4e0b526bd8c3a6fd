// SPDX-License-Identifier: Apache-2.0

/** A folder below `src` with the folders that its files may import besides their own. */
export interface ImportRule {
  readonly folder: string;
  readonly mayImport: readonly string[];
}

const engines: readonly string[] = [
  "core/mvcc",
  "core/lease",
  "core/auth",
  "core/membership",
  "core/alarm",
];
const stores: readonly string[] = [
  "core/wal",
  "core/snap",
  "core/bolt",
  "core/etcd-db",
  "core/backend",
];

function rule(folder: string, ...mayImport: readonly string[]): ImportRule {
  return { folder, mayImport };
}

/**
 * The permitted directions of imports. The rule with the longest matching folder applies; a folder
 * includes everything below it. Type-only imports count like all others.
 */
export const importRules: readonly ImportRule[] = [
  rule("base"),
  rule("api", "base"),
  rule("platform", "base"),
  rule("http2", "base"),
  ...["core/bolt", "core/backend", "core/raft"].map((folder) => rule(folder, "api", "base")),
  // Its writer thread has no caller that could pass it a disk.
  rule("core/backend/lmdb", "core/backend", "platform", "api", "base"),
  rule("core/etcd-db", "core/bolt", "api", "base"),
  // The log and its snapshots contain raft's entries and states in raft's encoding.
  rule("core/wal", "core/raft", "api", "base"),
  rule("core/snap", "core/raft", "api", "base"),
  ...engines.map((folder) => rule(folder, "core/backend", "api", "base")),
  rule("core/archive", "core/apply", "core/raft", "base"),
  rule("core/recovery", "core/membership", "base"),
  rule("core/scaling", "base"),
  rule("core/audit", "base"),
  rule("core/quota", "api", "base"),
  rule("core/diagnosis", "base"),
  rule("core/redirect", "base"),
  rule("core/apply", ...engines, "core/backend", "api", "base"),
  // It only passes the backend on to `core/apply`.
  rule("core/replica", "core/redirect", "core/raft", "core/apply", "core/backend", "api", "base"),
  rule("client", "http2", "api", "platform", "base"),
  rule("concurrency", "api", "base"),
  rule("convert", "core", "platform", "api", "base"),
  rule("member", "core", "api", "base"),
  rule("cluster-urls", "base"),
  rule("offline", "convert", "member", "cluster-urls", "core", "api", "platform", "base"),
  // It opens directories as a server does.
  rule(
    "offline/build/replay.ts",
    "offline",
    "convert",
    "server/bootstrap",
    "member",
    "core",
    "platform",
    "base",
  ),
  rule(
    "offline/build/replay-archive.ts",
    "offline",
    "server/bootstrap",
    "convert",
    "member",
    "core",
    "platform",
    "api",
    "base",
  ),
  rule("server/config", "core/quota", "cluster-urls", "platform", "api", "base"),
  rule("server/observe", "platform", "api", "base"),
  rule("server/net", "platform", "api", "base"),
  rule("server/h2", "server/net", "http2", "base"),
  rule("server/auth", "platform", "core", "api", "base"),
  rule(
    "server/http",
    "server/replica",
    "server/h2",
    "server/net",
    "server/observe",
    "core",
    "api",
    "base",
  ),
  rule(
    "server/grpc",
    "server/auth",
    "server/replica",
    "server/h2",
    "server/net",
    "server/observe",
    "cluster-urls",
    "concurrency",
    "core",
    "api",
    "base",
  ),
  rule("server/tls", "server/config", "server/net", "platform", "base"),
  rule(
    "server/peers",
    "server/bootstrap",
    "server/grpc",
    "server/replica",
    "server/http",
    "server/tls",
    "server/config",
    "server/observe",
    "convert",
    "member",
    "core",
    "platform",
    "api",
    "base",
  ),
  rule("server/json-gateway", "server/h2", "server/net", "api", "base"),
  rule(
    "server/clients",
    "server/json-gateway",
    "server/http",
    "server/h2",
    "server/tls",
    "server/config",
    "server/net",
    "server/observe",
    "api",
    "platform",
    "base",
  ),
  rule(
    "server/audit",
    "platform",
    "server/grpc",
    "server/h2",
    "server/replica",
    "server/config",
    "core",
    "api",
    "base",
  ),
  rule("server/backups", "server/config", "member", "core", "platform", "base"),
  rule("server/jobs", "server/replica", "server/config", "core", "api", "base"),
  rule("server/gateway", "server/grpc", "server/net", "server/observe", "api", "platform", "base"),
  rule(
    "server/proxy",
    "server/grpc",
    "server/http",
    "server/json-gateway",
    "server/tls",
    "server/config",
    "server/h2",
    "server/net",
    "server/observe",
    "client",
    "api",
    "base",
  ),
  rule("server/replica", "core", "platform", "server/config", "server/observe", "api", "base"),
  rule(
    "server/bootstrap",
    "convert",
    "member",
    "core",
    "platform",
    "server/config",
    "server/observe",
    "client",
    "api",
    "base",
  ),
  rule(
    "server/tracing",
    "server/config",
    "server/h2",
    "server/replica",
    "client",
    "core",
    "api",
    "base",
  ),
  rule("server/assembly", "server", "convert", "member", "core", "platform", "api", "base"),
  rule("cli", "client", "concurrency", "cluster-urls", "api", "base"),
  // The commands for keys also read snapshots.
  rule("cli/keys", "cli", "client", "offline", "api", "platform", "base"),
  rule("cli/util", "cli", "offline", "api", "platform", "base"),
  rule(
    "collector",
    "core/diagnosis",
    "cli/failures/failure-text.ts",
    "cli/failures/diagnosis.ts",
    "client",
    "api",
    "base",
  ),
  rule(
    "top",
    "collector",
    "core/diagnosis",
    "cli/key-range.ts",
    "cli/failures/failure-text.ts",
    "cli/print/yaml-text.ts",
    "cli/keys",
    "cli/kubernetes",
    "client",
    "api",
    "base",
  ),
  rule(
    "statefulset",
    "core/scaling",
    "core/membership",
    "library/embed.ts",
    "server/bootstrap",
    "offline",
    "member",
    "client",
    "platform",
    "api",
    "base",
  ),
  rule("commands/util/statefulset", "statefulset", "cli", "offline", "base"),
  rule("doctor", "collector", "core/diagnosis", "client", "platform", "api", "base"),
  rule("commands/top.ts", "cli", "top"),
  rule("commands/doctor.ts", "cli", "doctor"),
  rule("commands/init", "cli", "platform", "base"),
  rule("commands/dev", "commands/init", "cli", "top", "client", "api", "platform", "base"),
  rule(
    "commands/ctl",
    "commands/top.ts",
    "commands/doctor.ts",
    "cli",
    "client",
    "offline",
    "api",
    "platform",
    "base",
  ),
  rule("commands/util", "cli", "offline", "api", "platform", "base"),
  rule(
    "commands/server",
    "cli",
    "client",
    "server/gateway",
    "server/assembly",
    "server/config",
    "server/observe",
    "server/proxy",
    "platform",
    "api",
    "base",
  ),
  // The package's exports for Node programs.
  rule("library/client.ts", "library/client", "client", "api"),
  rule("library/client", "client", "concurrency", "api", "base"),
  rule("library/embed.ts", "library/embed", "base"),
  rule(
    "library/embed",
    "server/assembly",
    "server/config",
    "server/observe",
    "client",
    "platform",
    "api",
    "base",
  ),
  // The entry point of the programs selects a command; oclif needs the list of commands.
  rule("main.ts", "cli", "commands", "base"),
  rule("oclif-commands.ts", "commands", "main.ts"),
];

/** Folders that may only be imported through their `index.ts`. */
export const doors: readonly string[] = [
  "client",
  "cluster-urls",
  "collector",
  "convert",
  "doctor",
  "member",
  "server/audit",
  "server/auth",
  "server/bootstrap",
  "server/clients",
  "server/config",
  "server/assembly",
  "server/h2",
  "server/http",
  "server/jobs",
  "server/json-gateway",
  "server/net",
  "server/observe",
  "server/peers",
  "server/replica",
  "server/tls",
  "server/tracing",
  "statefulset",
];
/** The same applies to every folder directly below this one. */
export const doorsBelow = "core";

/** Names that would make an engine depend on time, randomness or its environment. */
export const engineBans: readonly string[] = [
  "Date",
  "Math.random",
  "Promise",
  "clearTimeout",
  "console",
  "crypto",
  "fetch",
  "performance",
  "process",
  "queueMicrotask",
  "setImmediate",
  "setInterval",
  "setTimeout",
];
/** The same for the stores, which may wait for the disk that is passed to them. */
export const storeBans: readonly string[] = engineBans.filter((name) => name !== "Promise");

export interface BanRule {
  readonly folder: string;
  readonly names: readonly string[];
  /** Whether Node's own modules and packages are forbidden, too. */
  readonly foreignImports: boolean;
  /** Path prefixes to which the rule does not apply. */
  readonly except: readonly string[];
}

export const banRules: readonly BanRule[] = [
  ...[
    ...engines,
    "core/raft",
    "core/apply",
    "core/replica",
    "core/recovery",
    "core/scaling",
    "core/archive",
    "core/quota",
    "core/redirect",
    "core/diagnosis",
  ].map((folder) => ({
    folder,
    names: engineBans,
    foreignImports: true,
    except: [],
  })),
  ...stores.map((folder) => ({
    folder,
    names: storeBans,
    foreignImports: true,
    // The only folders that use LMDB and its file.
    except: ["core/backend/lmdb", "core/backend/pages"],
  })),
];
