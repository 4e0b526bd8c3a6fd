// SPDX-License-Identifier: Apache-2.0

import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { threads } from "../../../scripts/threads.ts";

const root = join(import.meta.dirname, "../../..");
let folder = "";

/**
 * Builds the threads once per test run. From its sources, each thread would strip and compile its
 * modules at every start, half a second of work, and tests start hundreds.
 */
export async function setup(): Promise<void> {
  // Each project of a run inherits this setup.
  if (process.env["TEST_THREADS"] !== undefined) return;
  folder = await buildThreads();
  process.env["TEST_THREADS"] = folder;
  process.env["ETCDX_POISON_BORROWED"] ??= "1";
  process.env["ETCDX_TEST_INVARIANTS"] ??= "1";
  // For programs that tests start from their sources.
  process.env["NODE_COMPILE_CACHE"] ??= join(folder, "compiled");
}

/** Builds the threads, and programs that start them, into a new folder. */
export async function buildThreads(
  programs: Readonly<Record<string, string>> = {},
): Promise<string> {
  // Below node_modules, so that a thread finds its packages.
  const cache = join(root, "node_modules/.cache");
  mkdirSync(cache, { recursive: true });
  const outdir = mkdtempSync(join(cache, "test-threads-"));
  await build({
    absWorkingDir: root,
    entryPoints: { ...threads, ...programs },
    outdir,
    bundle: true,
    splitting: true,
    platform: "node",
    format: "esm",
    packages: "external",
    sourcemap: "linked",
    logLevel: "warning",
  });
  return outdir;
}

export function teardown(): void {
  if (folder !== "") rmSync(folder, { recursive: true, force: true });
}
