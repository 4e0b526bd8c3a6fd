// SPDX-License-Identifier: Apache-2.0
// Builds the genuine etcd programs from their published Go modules into test/interop/bin, and our
// own Go programs: a client, a load generator and a generator of certificate chains. Tests and the
// benchmark run them; they are never linked or copied.
// Without Go it prints a message and succeeds, unless --require is given. With --older it also
// builds the first and a recent release of etcd 3.5 and of 3.6.

import { spawnSync } from "node:child_process";
import {
  globSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";

const interopDir = join(import.meta.dirname, "../test/interop");
const binDir = join(interopDir, "bin");

/** A Go module and its programs, as names with their main packages. */
interface Build {
  readonly folder: string;
  readonly programs: Readonly<Record<string, string>>;
  /** Patterns of the module's files that affect the result. */
  readonly sources: readonly string[];
}

const current: Build = {
  folder: "go",
  programs: {
    etcd: "go.etcd.io/etcd/server/v3",
    etcdctl: "go.etcd.io/etcd/etcdctl/v3",
    etcdutl: "go.etcd.io/etcd/etcdutl/v3",
    "etcd-dump-db": "go.etcd.io/etcd/v3/tools/etcd-dump-db",
    "go-chains": "./chains",
    "go-client": "./client",
    "go-load": "./load",
  },
  sources: ["go.mod", "go.sum", "*/*.go"],
};

/**
 * Older versions, whose directories our server takes over; building them takes minutes, so only on
 * request.
 */
const older: readonly Build[] = ["3.5", "3.6", "3.5.0", "3.6.0"].map((version) => ({
  folder: `go-${version}`,
  programs: {
    [`etcd-${version}`]: "go.etcd.io/etcd/server/v3",
    ...(!version.endsWith(".0") && { [`etcdutl-${version}`]: "go.etcd.io/etcd/etcdutl/v3" }),
  },
  sources: ["go.mod", "go.sum"],
}));

const moduleDir = (build: Build): string => join(interopDir, build.folder);
const stampFile = (build: Build): string => join(binDir, `.built-from-${build.folder}`);

function goVersion(): string | undefined {
  const options = { cwd: moduleDir(current), encoding: "utf8" } as const;
  const result = spawnSync("go", ["env", "GOVERSION"], options);
  return result.status === 0 ? result.stdout.trim() : undefined;
}

/** Everything that affects the binaries: the locked modules, our programs and the compiler. */
function stamp(build: Build, go: string): string {
  const read = (name: string): string => readFileSync(join(moduleDir(build), name), "utf8");
  return [
    go,
    ...globSync([...build.sources], { cwd: moduleDir(build) })
      .sort()
      .map(read),
  ].join("\n");
}

function isUpToDate(build: Build, wanted: string): boolean {
  try {
    for (const name of Object.keys(build.programs)) statSync(join(binDir, name));
    return readFileSync(stampFile(build), "utf8") === wanted;
  } catch {
    return false;
  }
}

function buildProgram(build: Build, name: string, pkg: string): void {
  // Rename the finished program, so that a test never starts a partial one.
  const target = join(binDir, name);
  const partial = `${target}.${process.pid}`;
  const args = ["build", "-mod=readonly", "-trimpath", "-o", partial, pkg];
  const result = spawnSync("go", args, { cwd: moduleDir(build), stdio: "inherit" });
  if (result.status !== 0) {
    rmSync(partial, { force: true });
    throw new Error(`go build of ${pkg} failed`, { cause: result.error });
  }
  renameSync(partial, target);
}

function buildAll(build: Build, go: string): void {
  const wanted = stamp(build, go);
  if (isUpToDate(build, wanted)) {
    console.log(`interop: ${build.folder} is up to date`);
    return;
  }
  mkdirSync(binDir, { recursive: true });
  rmSync(stampFile(build), { force: true });
  for (const [name, pkg] of Object.entries(build.programs)) {
    console.log(`interop: building ${name} from ${pkg} with ${go}`);
    buildProgram(build, name, pkg);
  }
  writeFileSync(stampFile(build), wanted);
}

function main(): void {
  const go = goVersion();
  if (go === undefined) {
    console.log("interop: Go is missing, the genuine etcd programs are not built");
    process.exitCode = process.argv.includes("--require") ? 1 : 0;
    return;
  }
  const builds = process.argv.includes("--older") ? [current, ...older] : [current];
  for (const build of builds) buildAll(build, go);
}

main();
