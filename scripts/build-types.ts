// SPDX-License-Identifier: Apache-2.0

/**
 * Writes the declarations of the package's exports to `dist/types`, for `import` and for `require`.
 * The compiler generates one for
 * every source file that it reads; those that the exports do not need are removed.
 */
import { execFileSync } from "node:child_process";
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

const root = join(import.meta.dirname, "..");
const types = join(root, "dist/types");
const importPath = /(?<=from "|import\(")(\.[^"]*)\.ts(?=")/g;

rmSync(types, { recursive: true, force: true });
execFileSync(join(root, "node_modules/.bin/tsc"), ["-p", "scripts/tsconfig.types.json"], {
  cwd: root,
  stdio: "inherit",
});

const reached = new Set(["client", "embed"].map((name) => join(types, "library", `${name}.d.ts`)));
// Iterating over a set includes the elements added meanwhile.
for (const file of reached) {
  const text = readFileSync(file, "utf8");
  for (const [, path] of text.matchAll(importPath))
    reached.add(join(dirname(file), `${path}.d.ts`));
  // Users' compilers accept only the extension of the built file.
  writeFileSync(file, text.replace(importPath, "$1.js"));
  writeFileSync(file.replace(/\.d\.ts$/, ".d.cts"), text.replace(importPath, "$1.cjs"));
}
for (const name of globSync("**/*.d.ts", { cwd: types })) {
  if (!reached.has(join(types, name))) rmSync(join(types, name));
}
