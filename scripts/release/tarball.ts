// SPDX-License-Identifier: Apache-2.0

/**
 * The release tarball: the package with its dependencies at the versions of the lock file, and this
 * repository's pinned Node. The build fails if a binary needs more than docs/running.md requires.
 */
import { execFileSync } from "node:child_process";
import {
  chmodSync,
  copyFileSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { binariesIn, checkLibraryVersions } from "../library-versions.ts";
import { runNpm } from "../run-npm.ts";
import {
  bundledPackages,
  type Component,
  installedPackages,
  type LicensedComponent,
  licencesText,
  lmdbLibraries,
  SEPARATOR,
  withoutDuplicates,
} from "./components.ts";
import { compress } from "./package.ts";
import { sbomText } from "./sbom.ts";
import { versionOf } from "./version.ts";

const root = join(import.meta.dirname, "../..");
/** The architectures of a release, each with its name in npm. */
const NPM_CPUS: Readonly<Record<string, string>> = { amd64: "x64", arm64: "arm64" };
const PROGRAMS = ["etcdx", "etcd", "etcdctl", "etcdutl"];
/** The parts of the package that the programs need. The rest is documentation. */
const RUNTIME_FILES = ["bin", "dist", "oclif.manifest.json", "package.json"];
/** Documentation that also stays in the package, for its exports and its licence. */
const COPIED_FILES = ["openapi", "LICENSE", "NOTICE"];
/** The libraries in Node's binary that have security advisories of their own, as `process.versions` names them. */
const NODE_LIBRARIES = [
  "ares",
  "brotli",
  "icu",
  "llhttp",
  "nghttp2",
  "openssl",
  "undici",
  "uv",
  "v8",
  "zlib",
];

/** Runs the program with its own name on the tarball's Node, even if it is called through a link. */
const launcher = `#!/bin/sh
self=$(readlink -f "$0")
lib=\${self%/*}/../lib
[ -d "$lib/etcdx" ] || { echo "$0 is a copy, and needs the directory that it came from: replace it with a link (ln -s)" >&2; exit 1; }
# As in bin/etcdx: without it, malloc keeps what a large store has once needed for its writes.
export MALLOC_MMAP_THRESHOLD_="\${MALLOC_MMAP_THRESHOLD_-262144}"
ETCDX_NODE=$lib/node exec "$lib/etcdx/bin/\${self##*/}" "$@"
`;

/** @returns all architectures for an empty list */
export function chooseArchitectures(names: readonly string[]): readonly string[] {
  const known = Object.keys(NPM_CPUS);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown === undefined) return names.length === 0 ? known : [...new Set(names)];
  throw new Error(`no tarball for ${unknown}: choose from ${known.join(", ")}`);
}

/** Puts the programs into `lib/etcdx`, and the documentation at the top, where users look for it. */
function addPackage(folder: string, packageFolder: string): void {
  const library = join(folder, "lib/etcdx");
  cpSync(packageFolder, library, { recursive: true });
  for (const name of readdirSync(library).filter((entry) => !RUNTIME_FILES.includes(entry))) {
    const [from, to] = [join(library, name), join(folder, name)];
    if (COPIED_FILES.includes(name)) cpSync(from, to, { recursive: true });
    else renameSync(from, to);
  }
  // Help pages find the manual from the package's directory.
  symlinkSync("../../docs", join(library, "docs"));
  mkdirSync(join(folder, "bin"));
  for (const program of PROGRAMS) {
    writeFileSync(join(folder, "bin", program), launcher);
    chmodSync(join(folder, "bin", program), 0o755);
  }
}

function addDependencies(library: string, cpu: string): LicensedComponent[] {
  const target = ["--os=linux", `--cpu=${cpu}`, "--libc=glibc"];
  copyFileSync(join(root, "package-lock.json"), join(library, "package-lock.json"));
  runNpm(["ci", "--omit=dev", "--ignore-scripts", "--prefer-offline", ...target], library);
  rmSync(join(library, "package-lock.json"));
  return [...installedPackages(library), ...lmdbLibraries(join(library, "node_modules/lmdb"))];
}

function addNode(folder: string, cpu: string): LicensedComponent {
  const version = versionOf(join(root, "node_modules/node"));
  const download = mkdtempSync(join(dirname(folder), "node-"));
  runNpm(["pack", "--prefer-offline", `node-linux-${cpu}@${version}`], download);
  const [file = ""] = readdirSync(download);
  execFileSync("tar", ["-xzf", join(download, file), "--strip-components=1", "-C", download]);
  copyFileSync(join(download, "bin/node"), join(folder, "lib/node"));
  chmodSync(join(folder, "lib/node"), 0o755);
  copyFileSync(join(download, "LICENSE"), join(folder, "lib/node-licence.txt"));
  const text = readFileSync(join(download, "LICENSE"), "utf8").trim();
  return { name: "node", version, licence: "MIT", purl: `pkg:generic/node@${version}`, text };
}

/** From the checkout's Node, which has the tarball's version and runs on this machine. Node's licence covers them. */
function nodeLibraries(): Component[] {
  const node = join(root, "node_modules/node/bin/node");
  const printed = execFileSync(node, ["-p", "JSON.stringify(process.versions)"], {
    encoding: "utf8",
  });
  return Object.entries<string>(JSON.parse(printed))
    .filter(([name]) => NODE_LIBRARIES.includes(name))
    .map(([name, version]) => ({
      name,
      version,
      purl: `pkg:generic/${name}@${encodeURIComponent(version)}`,
    }));
}

export interface Tarball {
  readonly file: string;
  /** All third-party code in it. */
  readonly components: readonly Component[];
}

/** Writes `etcdx-<version>-linux-<architecture>.tar.gz` into `output`, working beside the staged package. */
export function buildTarball(packageFolder: string, architecture: string, output: string): Tarball {
  const version = versionOf(packageFolder);
  const title = `etcdx-${version}-linux-${architecture}`;
  const folder = join(dirname(packageFolder), title);
  const cpu = NPM_CPUS[architecture] ?? architecture;
  addPackage(folder, packageFolder);
  const added = [addNode(folder, cpu), ...addDependencies(join(folder, "lib/etcdx"), cpu)];
  checkLibraryVersions(binariesIn(folder));
  const bundled = readFileSync(join(packageFolder, "dist/bundled-licences.txt"), "utf8");
  writeFileSync(join(folder, "THIRD-PARTY.txt"), [licencesText(added), bundled].join(SEPARATOR));
  const components = withoutDuplicates([
    ...added,
    ...nodeLibraries(),
    ...bundledPackages(packageFolder),
  ]);
  writeFileSync(join(folder, "sbom.cdx.json"), sbomText(version, components));
  const file = join(output, `${title}.tar.gz`);
  compress(folder, file);
  return { file, components };
}
