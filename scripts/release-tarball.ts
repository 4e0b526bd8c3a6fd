// SPDX-License-Identifier: Apache-2.0

/**
 * Creates `release/etcdx-<version>-linux-<amd64|arm64>.tar.gz`: the packed package with its
 * dependencies, at the versions of the lock file, and this repository's pinned Node.
 * docs/running.md lists the requirements for a machine, and the build fails if a binary needs more.
 *
 *     node scripts/release-tarball.ts [amd64] [arm64] [--to=<folder>]
 */
import { execFileSync } from "node:child_process";
import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { binariesIn, checkLibraryVersions } from "./library-versions.ts";
import { runNpm } from "./run-npm.ts";

const root = join(import.meta.dirname, "..");
/** Npm's names of the architectures. */
const machines: Readonly<Record<string, string>> = { amd64: "x64", arm64: "arm64" };
const programs = ["etcdx", "etcd", "etcdctl", "etcdutl"];

/** Runs the program with its own name on the tarball's Node, even if it is called through a link. */
const launcher = `#!/bin/sh
self=$(readlink -f "$0")
lib=\${self%/*}/../lib
[ -d "$lib/etcdx" ] || { echo "$0 is a copy, and needs the directory that it came from: replace it with a link (ln -s)" >&2; exit 1; }
# As in bin/etcdx: without it, malloc keeps what a large store has once needed for its writes.
export MALLOC_MMAP_THRESHOLD_="\${MALLOC_MMAP_THRESHOLD_-262144}"
ETCDX_NODE=$lib/node exec "$lib/etcdx/bin/\${self##*/}" "$@"
`;

function versionOf(packageFolder: string): string {
  return String(JSON.parse(readFileSync(join(packageFolder, "package.json"), "utf8")).version);
}

/** Fills `folder` with the tarball's content. */
function fill(folder: string, packed: string, machine: string, stage: string): void {
  const target = ["--os=linux", `--cpu=${machine}`, "--libc=glibc"];
  const library = join(folder, "lib/etcdx");
  mkdirSync(library, { recursive: true });
  execFileSync("tar", ["-xzf", packed, "--strip-components=1", "-C", library]);
  copyFileSync(join(root, "package-lock.json"), join(library, "package-lock.json"));
  runNpm(["ci", "--omit=dev", "--ignore-scripts", "--prefer-offline", ...target], library);
  rmSync(join(library, "package-lock.json"));

  const version = versionOf(join(root, "node_modules/node"));
  const node = join(stage, `node-${machine}`);
  mkdirSync(node);
  runNpm(["pack", "--prefer-offline", `node-linux-${machine}@${version}`], node);
  const [file = ""] = readdirSync(node);
  execFileSync("tar", ["-xzf", join(node, file), "--strip-components=1", "-C", node]);
  copyFileSync(join(node, "bin/node"), join(folder, "lib/node"));
  chmodSync(join(folder, "lib/node"), 0o755);
  copyFileSync(join(node, "LICENSE"), join(folder, "lib/node-licence.txt"));
  checkLibraryVersions(binariesIn(folder));

  mkdirSync(join(folder, "bin"));
  for (const program of programs) {
    writeFileSync(join(folder, "bin", program), launcher);
    chmodSync(join(folder, "bin", program), 0o755);
  }
  for (const text of ["LICENSE", "NOTICE", "README.md"]) {
    copyFileSync(join(root, text), join(folder, text));
  }
}

function main(): void {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { to: { type: "string", default: join(root, "release") } },
  });
  const wanted = positionals.length === 0 ? Object.keys(machines) : positionals;
  const unknown = wanted.find((name) => !(name in machines));
  if (unknown !== undefined) {
    throw new Error(`no tarball for ${unknown}: choose from ${Object.keys(machines).join(", ")}`);
  }
  const output = resolve(values.to);
  const stage = mkdtempSync(join(tmpdir(), "etcdx-tarball-"));
  try {
    runNpm(["pack", "--pack-destination", stage]);
    const version = versionOf(root);
    mkdirSync(output, { recursive: true });
    for (const name of wanted) {
      const title = `etcdx-${version}-linux-${name}`;
      const packed = join(stage, `etcdx-${version}.tgz`);
      fill(join(stage, title), packed, machines[name] ?? name, stage);
      const tarball = join(output, `${title}.tar.gz`);
      const owner = ["--owner=0", "--group=0", "--numeric-owner", "--sort=name"];
      execFileSync("tar", [...owner, "-czf", tarball, "-C", stage, title]);
      console.log(tarball);
    }
  } finally {
    rmSync(stage, { recursive: true, force: true });
  }
}

main();
