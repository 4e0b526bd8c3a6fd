// SPDX-License-Identifier: Apache-2.0

/**
 * Builds `etcdx/client` as one ES module and as one CommonJS file. Neither shares chunks with the
 * server or uses `import.meta`, so that applications can bundle them in either format.
 */
import { cpSync } from "node:fs";
import { join } from "node:path";
import { type BuildOptions, build, type Metafile, type Plugin } from "esbuild";

/** Replaces a module that loads a package on demand with its counterpart in `entries`. */
function loader(filter: RegExp, path: string): Plugin {
  const found = { path, external: true, sideEffects: false };
  return { name: path, setup: (hooks) => hooks.onResolve({ filter }, () => found) };
}

export const grpcLoader = loader(/^\.\/load-grpc\.ts$/, "./load-grpc.cjs");

/** The first import of each ES module that users import. */
export const VERSION_CHECK = 'import "./node-version.cjs";';

export async function buildLibrary(
  shared: BuildOptions & { readonly outdir: string; readonly metafile: true },
): Promise<Metafile> {
  const options = {
    ...shared,
    entryPoints: { client: "src/library/client.ts" },
    // Readable in a user's debugger and stack traces.
    minifySyntax: false,
    minifyWhitespace: false,
    sourcemap: false,
    plugins: [grpcLoader],
  };
  const [{ metafile }] = await Promise.all([
    build({ ...options, format: "esm", banner: { js: VERSION_CHECK } }),
    build({
      ...options,
      format: "cjs",
      outExtension: { ".js": ".cjs" },
      banner: { js: '"use strict";\nrequire("./node-version.cjs");' },
      // Jest's default configuration has no `import()`.
      supported: { "dynamic-import": false },
    }),
  ]);
  cpSync(join(import.meta.dirname, "entries"), shared.outdir, { recursive: true });
  return metafile;
}
