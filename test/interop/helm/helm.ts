// SPDX-License-Identifier: Apache-2.0

import { execFile, spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { parseAllDocuments } from "yaml";
import { tempDir } from "../../support/harness/temp-dir.ts";

export const DEPLOY: string = join(import.meta.dirname, "../../../deploy");
export const CHART: string = join(DEPLOY, "helm/etcdx");

// biome-ignore lint/suspicious/noExplicitAny: as loose as the manifests
export type Manifest = any;

export function hasHelm(): boolean {
  return spawnSync("helm", ["version"]).status === 0;
}

/** The objects of the release `db` in the namespace `ns`, by kind. Ignores the user's configuration. */
export async function render(values: object): Promise<(kind: string) => Manifest[]> {
  const home = tempDir();
  const file = join(home, "values.json");
  writeFileSync(file, JSON.stringify(values));
  const words = ["template", "db", CHART, "-n", "ns", "-f", file];
  const env = { PATH: process.env["PATH"], HOME: home };
  const { stdout } = await promisify(execFile)("helm", words, { env });
  const all: Manifest[] = parseAllDocuments(stdout).map((document) => document.toJS());
  return (kind) => all.filter((manifest) => manifest?.kind === kind);
}
