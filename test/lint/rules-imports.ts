// SPDX-License-Identifier: Apache-2.0

import { type BanRule, doors, doorsBelow, type ImportRule, openModules } from "./import-rules.ts";
import { isTestFile, resolveImport, type Violation } from "./source-files.ts";
import { asNode, findImports, type ParsedFile, type SyntaxNode, walk } from "./syntax.ts";

const SRC = "src/";
const COMMAND = /^src\/commands\/((?:(?:ctl|util)\/)?[\w-]+)/;

function within(folder: string, path: string): boolean {
  return path === folder || path.startsWith(`${folder}/`);
}

/** The path below `src`; undefined for other files. */
function belowSrc(path: string): string | undefined {
  return path.startsWith(SRC) ? path.slice(SRC.length) : undefined;
}

function longestFolder(path: string, rules: readonly ImportRule[]): ImportRule | undefined {
  let best: ImportRule | undefined;
  for (const rule of rules) {
    if (!within(rule.folder, path)) continue;
    if (best === undefined || rule.folder.length > best.folder.length) best = rule;
  }
  return best;
}

/** Finds imports that the table does not permit, and folders without a rule. */
export function checkDirections(
  files: readonly ParsedFile[],
  rules: readonly ImportRule[],
): Violation[] {
  const violations: Violation[] = [];
  for (const file of files) {
    const own = belowSrc(file.path);
    if (own === undefined || isTestFile(file.path)) continue;
    const rule = longestFolder(own, rules);
    if (rule === undefined) {
      violations.push({
        path: file.path,
        line: 1,
        message: "is in a folder without an import rule",
      });
      continue;
    }
    for (const { specifier, line } of findImports(file)) {
      // Data may be imported from anywhere.
      if (!specifier.startsWith(".") || specifier.endsWith(".json")) continue;
      const target = belowSrc(resolveImport(file.path, specifier));
      const allowed = [rule.folder, ...rule.mayImport];
      if (target === undefined || !allowed.some((folder) => within(folder, target))) {
        violations.push({
          path: file.path,
          line,
          message: `${rule.folder} may not import ${specifier}`,
        });
      }
    }
  }
  return violations;
}

/** Finds imports of `bench` from outside it. The benchmark builds on the tests' harness. */
export function checkBenchImports(files: readonly ParsedFile[]): Violation[] {
  return files
    .filter(({ path }) => !within("bench", path))
    .flatMap((file) =>
      findImports(file)
        .filter(({ specifier }) => within("bench", resolveImport(file.path, specifier)))
        .map(({ specifier, line }) => ({
          path: file.path,
          line,
          message: `move ${specifier} to test/support/harness`,
        })),
    );
}

function doorOf(target: string): string | undefined {
  if (openModules.includes(target)) return undefined;
  const words = target.split("/");
  if (words[0] === doorsBelow && words.length > 2) return words.slice(0, 2).join("/");
  return doors.find((folder) => within(folder, target));
}

/** Finds imports from outside a folder that bypass its `index.ts`. */
export function checkDoors(files: readonly ParsedFile[]): Violation[] {
  const violations: Violation[] = [];
  for (const file of files) {
    const own = belowSrc(file.path);
    if (own === undefined || isTestFile(file.path)) continue;
    for (const { specifier, line } of findImports(file)) {
      if (!specifier.startsWith(".")) continue;
      const target = belowSrc(resolveImport(file.path, specifier));
      const door = target === undefined ? undefined : doorOf(target);
      // A folder within it may have its own `index.ts`.
      if (door === undefined || within(door, own) || target?.endsWith("/index.ts")) continue;
      violations.push({
        path: file.path,
        line,
        message: `${specifier} goes past ${door}/index.ts`,
      });
    }
  }
  return violations;
}

/** Finds uses of forbidden names and modules, such as clocks, randomness and timers. */
export function checkBans(files: readonly ParsedFile[], rules: readonly BanRule[]): Violation[] {
  const violations: Violation[] = [];
  for (const file of files) {
    const own = belowSrc(file.path);
    if (own === undefined || isTestFile(file.path)) continue;
    const rule = rules.find(({ folder }) => within(folder, own));
    if (rule === undefined || rule.except.some((prefix) => own.startsWith(prefix))) continue;
    const add = (line: number, what: string): void => {
      violations.push({ path: file.path, line, message: `${rule.folder} may not use ${what}` });
    };
    walk(file.root, (node, parent, key) => {
      const name = usedName(node, parent, key);
      if (name !== undefined && rule.names.includes(name)) add(file.lineOf(node.start), name);
    });
    if (!rule.foreignImports) continue;
    for (const { specifier, line } of findImports(file)) {
      if (!specifier.startsWith(".")) add(line, specifier);
    }
  }
  return violations;
}

/** The global that a node uses: a plain name, or `Math.random`; async functions use promises. */
function usedName(
  node: SyntaxNode,
  parent: SyntaxNode | undefined,
  key: string,
): string | undefined {
  if (node.type === "AwaitExpression" || node["async"] === true) return "Promise";
  if (node.type === "MemberExpression" && node["computed"] !== true) {
    const object = asNode(node["object"]);
    const property = asNode(node["property"]);
    if (object?.type === "Identifier")
      return `${String(object["name"])}.${String(property?.["name"])}`;
    return undefined;
  }
  if (node.type !== "Identifier") return undefined;
  const isName =
    (key === "property" && parent?.["computed"] !== true) ||
    (key === "key" && parent?.["computed"] !== true) ||
    key === "imported" ||
    key === "exported" ||
    parent?.type === "TSQualifiedName";
  return isName ? undefined : String(node["name"]);
}

/** Finds files in `cli` that only one command uses. A group such as `ctl member` counts as one command. */
export function checkSharedCode(files: readonly ParsedFile[]): Violation[] {
  const importers = new Map<string, string[]>();
  for (const file of files.filter(({ path }) => !isTestFile(path))) {
    for (const { specifier } of findImports(file).filter((site) => site.specifier.startsWith(".")))
      importers.getOrInsert(resolveImport(file.path, specifier), []).push(file.path);
  }
  return [...importers.keys()].flatMap((path) => {
    if (!within("src/cli", path)) return [];
    // Iterating a set also visits what is added meanwhile.
    const reached = new Set([path]);
    for (const each of reached)
      if (within("src/cli", each)) for (const user of importers.get(each) ?? []) reached.add(user);
    const users = [...reached].filter((each) => !within("src/cli", each));
    const [owner, ...others] = new Set(users.map((user) => COMMAND.exec(user)?.[1]));
    if (owner === undefined || others.length > 0) return [];
    return [{ path, line: 1, message: `is only used by commands/${owner}: move it there` }];
  });
}
