// SPDX-License-Identifier: Apache-2.0

import { execFile, spawnSync } from "node:child_process";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { parseAllDocuments } from "yaml";
import { packChart, setAddresses } from "../../../scripts/release/package.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

export const DEPLOY: string = join(import.meta.dirname, "../../../deploy");
export const CHART: string = join(DEPLOY, "helm/etcdx");

// biome-ignore lint/suspicious/noExplicitAny: as loose as the manifests
export type Manifest = any;

export function hasHelm(): boolean {
  return spawnSync("helm", ["version"]).status === 0;
}

/** The objects of the release `db` in the namespace `ns`, by kind. Ignores the user's configuration. */
export async function render(
  values: object,
  chart = CHART,
  flags: readonly string[] = [],
): Promise<(kind?: string) => Manifest[]> {
  const home = tempDir();
  const file = join(home, "values.json");
  writeFileSync(file, JSON.stringify(values));
  const words = ["template", "db", chart, "-n", "ns", "-f", file, ...flags];
  const env = { PATH: process.env["PATH"], HOME: home };
  const { stdout } = await promisify(execFile)("helm", words, { env });
  const all: Manifest[] = parseAllDocuments(stdout).map((document) => document.toJS());
  return (kind) =>
    all.filter((manifest) => manifest && (kind === undefined || manifest.kind === kind));
}

/** The chart's archive, as `npm run release -- --image IMAGE` packs it. */
export function packagedChart(image: string): string {
  const folder = join(tempDir(), "package");
  for (const path of ["deploy", "package.json", "LICENSE", "NOTICE"])
    cpSync(join(DEPLOY, "..", path), join(folder, path), { recursive: true });
  setAddresses(folder, { image });
  packChart(folder, `${folder}.tgz`);
  return `${folder}.tgz`;
}

/** Helm prints the notes only with a cluster, so a copy of the chart renders them as an object. */
export async function renderNotes(values: object): Promise<string> {
  const chart = tempDir();
  cpSync(CHART, chart, { recursive: true });
  const object = 'kind: Notes\ntext: {{ include "etcdx/templates/NOTES.txt" . | toJson }}';
  writeFileSync(join(chart, "templates/notes.yaml"), object);
  return (await render(values, chart))("Notes")[0].text;
}

export const README: string = readFileSync(join(CHART, "README.md"), "utf8");
