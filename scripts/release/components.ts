// SPDX-License-Identifier: Apache-2.0

/**
 * The third-party code in a build: which packages it contains, and the texts that their licences
 * require a distributor to include. The SBOM and the licence files are written from the same lists.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Metafile } from "esbuild";

const root = join(import.meta.dirname, "../..");
/** Texts of packages that name their licence but do not contain it. */
const SUPPLIED = join(root, "scripts/licences");
const LICENCE_FILE = /^(?:licen[cs]e|copying)/i;
const NOTICE_FILE = /^(?:notice|copyright|third.?party)/i;
export const SEPARATOR = `\n${"-".repeat(80)}\n\n`;

/** Packages without a licence file, and a package from the same repository that has one. */
const SAME_REPOSITORY: readonly (readonly [RegExp, string])[] = [
  [/^@aws-sdk\//, "@aws-sdk/client-s3"],
  [/^@lmdb\//, "lmdb"],
  [/^@msgpackr-extract\//, "msgpackr-extract"],
  [/^@node-rs\/bcrypt-/, "@node-rs/bcrypt"],
];

export interface Component {
  readonly name: string;
  readonly version: string;
  /** An SPDX expression, if the component declares one. */
  readonly licence?: string | undefined;
  /** The package URL, by which vulnerability scanners identify the component. */
  readonly purl: string;
}

export interface LicensedComponent extends Component {
  /** The licence and all notices. */
  readonly text: string;
}

function textsIn(folder: string, pattern: RegExp): string[] {
  return readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile() && pattern.test(entry.name))
    .map(({ name }) => name)
    .sort()
    .map((name) => readFileSync(join(folder, name), "utf8").trim());
}

function licenceTexts(folder: string, name: string): string[] {
  const texts = textsIn(folder, LICENCE_FILE);
  if (texts.length > 0) return texts;
  const sibling = SAME_REPOSITORY.find(([pattern]) => pattern.test(name))?.[1];
  if (sibling !== undefined) return textsIn(join(root, "node_modules", sibling), LICENCE_FILE);
  const supplied = join(SUPPLIED, `${name.replace("/", "-")}.txt`);
  if (existsSync(supplied)) return [readFileSync(supplied, "utf8").trim()];
  throw new Error(
    `${folder} is distributed and has no licence file: put its text into ${supplied}`,
  );
}

/** @throws {Error} if the package has no licence text */
function npmPackage(folder: string): LicensedComponent {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
  return {
    name,
    version,
    licence: typeof license === "string" ? license : undefined,
    purl: `pkg:npm/${name.replace("@", "%40")}@${version}`,
    text: [...licenceTexts(folder, name), ...textsIn(folder, NOTICE_FILE)].join("\n\n"),
  };
}

export function withoutDuplicates<T extends Component>(components: readonly T[]): T[] {
  return [...new Map(components.map((component) => [component.purl, component])).values()];
}

export function licencesText(components: readonly LicensedComponent[]): string {
  return components
    .map(({ name, version, text }) => `${name} ${version}\n\n${text}\n`)
    .join(SEPARATOR);
}

/** A package such as minimatch is published with its dependencies inside. Only its source map names them. */
function prebundledFolders(dist: string): string[] {
  return readdirSync(dist)
    .filter((name) => name.endsWith(".map"))
    .flatMap((name): string[] => JSON.parse(readFileSync(join(dist, name), "utf8")).sources)
    .flatMap((path) => {
      const [folder, name] = /^.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path) ?? [];
      return folder === undefined || existsSync(join(dist, folder)) ? [] : `node_modules/${name}`;
    });
}

/** Writes `bundled-licences.txt` and `bundled-packages.json` for the packages that have code in `dist`. */
export function writeBundledNotices(metafiles: readonly Metafile[], dist: string): void {
  const folders = metafiles
    .flatMap(({ outputs }) => Object.values(outputs))
    .flatMap(({ inputs }) => Object.entries(inputs))
    .filter(([, { bytesInOutput }]) => bytesInOutput > 0)
    .flatMap(([path]) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []);
  const packages = withoutDuplicates(
    [...new Set([...folders, ...prebundledFolders(dist)])]
      .sort()
      .map((folder) => npmPackage(join(root, folder))),
  );
  const fieldTables = readFileSync(join(SUPPLIED, "kubernetes.txt"), "utf8");
  const licences = [licencesText(packages), fieldTables].join(SEPARATOR);
  writeFileSync(join(dist, "bundled-licences.txt"), licences);
  const listed = packages.map(({ text, ...component }) => component);
  writeFileSync(join(dist, "bundled-packages.json"), `${JSON.stringify(listed, null, 2)}\n`);
}

/** The list that the build has left in an unpacked package. */
export function bundledPackages(packageFolder: string): Component[] {
  return JSON.parse(readFileSync(join(packageFolder, "dist/bundled-packages.json"), "utf8"));
}

/** The packages in a directory's `node_modules`, with their nested ones. */
export function installedPackages(folder: string): LicensedComponent[] {
  const modules = join(folder, "node_modules");
  if (!existsSync(modules)) return [];
  const folders = readdirSync(modules)
    .filter((name) => !name.startsWith("."))
    .flatMap((name) => {
      const path = join(modules, name);
      return name.startsWith("@") ? readdirSync(path).map((child) => join(path, child)) : [path];
    });
  return withoutDuplicates(
    folders.flatMap((path) => [npmPackage(path), ...installedPackages(path)]),
  );
}

/** The C libraries that are compiled into the native module of the package `lmdb`. */
export function lmdbLibraries(lmdbFolder: string): LicensedComponent[] {
  const libraries = [
    { name: "liblmdb", licence: "OLDAP-2.8", header: "lmdb/libraries/liblmdb/lmdb.h" },
    { name: "lz4", licence: "BSD-2-Clause", header: "lz4/lib/lz4.h" },
  ];
  return libraries.map(({ name, licence, header }) => {
    const path = join(lmdbFolder, "dependencies", header);
    const definitions = /^#define \w+_VERSION_(?:MAJOR|MINOR|PATCH|RELEASE)\s+(\d+)/gm;
    const numbers = [...readFileSync(path, "utf8").matchAll(definitions)];
    if (numbers.length !== 3) throw new Error(`${path} does not define a version of three numbers`);
    const version = numbers.map(([, number]) => number).join(".");
    const folder = join(path, "..");
    const text = [...licenceTexts(folder, name), ...textsIn(folder, NOTICE_FILE)].join("\n\n");
    return { name, version, licence, purl: `pkg:generic/${name}@${version}`, text };
  });
}
