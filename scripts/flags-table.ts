// SPDX-License-Identifier: Apache-2.0
// Writes the table of the server's flags to docs/reference/flags.md, between its markers. With --check it
// only compares, and fails if there is a difference.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { featureGates, gatesWithoutMeaning } from "../src/server/config/feature-gates.ts";
import type { FlagRow } from "../src/server/config/flag-row.ts";
import { flagTable } from "../src/server/config/flag-table.ts";
import { proofs } from "../test/integration/flags/proofs.ts";

const root = join(import.meta.dirname, "..");
const document = join(root, "docs/reference/flags.md");
const openMark = "<!-- flags: written by scripts/flags-table.ts -->";
const closeMark = "<!-- /flags -->";

const cell = (text: string): string => text.replaceAll("|", "\\|").replaceAll("<", "&lt;");

function effectOf(row: FlagRow): string {
  if (row.type === "feature-gates") {
    const changes = featureGates.map(({ name, enabled }) => `${name}=${!enabled}`);
    const without = gatesWithoutMeaning(changes).join(", ");
    return `${cell(row.help)} Accepted without effect, which is logged: ${without}.`;
  }
  switch (row.support) {
    case "full":
      return cell(row.help);
    case "no-meaning":
      return `No effect, which is logged. In etcd: ${cell(row.help)}`;
  }
}

/** Throws unless exactly the flags with an effect have a test. */
function checkTested(row: FlagRow): void {
  const proof = proofs[row.name];
  const hasEffect = row.type !== "ignored" && row.support === "full";
  if (hasEffect !== (proof !== undefined)) {
    const problem = hasEffect ? "has no test" : "has a test and no effect";
    throw new Error(`--${row.name} ${problem}: see test/integration/flags/proofs.ts`);
  }
  if (proof === undefined) return;
  const [file, title] = proof;
  if (!readFileSync(join(root, file), "utf8").includes(title)) {
    throw new Error(`${file} has no test "${title}" for --${row.name}`);
  }
}

/** A sentence about the key in the configuration file, where it is not the flag's name. */
function keyOf({ name, yaml }: FlagRow): string {
  if (yaml === name) return "";
  return yaml === undefined ? " Not in the file." : ` Key: \`${yaml}\`.`;
}

function render(): string {
  const rows = flagTable.map((row) => {
    checkTested(row);
    const text = row.name === "data-dir" ? "<name>.etcd" : row.defaultText;
    const code = text === "" ? "" : `\`${text.replaceAll("|", "\\|")}\``;
    const { etcdDefault } = row;
    const standard = etcdDefault === undefined ? code : `${code}; as \`etcd\`: \`${etcdDefault}\``;
    return `| \`--${row.name}\` | ${standard} | ${effectOf(row)}${keyOf(row)} |`;
  });
  const head = ["| Flag | Default | Effect |", "|---|---|---|"];
  return [openMark, "", ...head, ...rows, "", closeMark].join("\n");
}

const before = readFileSync(document, "utf8");
const open = before.indexOf(openMark);
const close = before.indexOf(closeMark);
if (open < 0 || close < open) throw new Error(`${document} lacks its markers`);
const after = before.slice(0, open) + render() + before.slice(close + closeMark.length);
if (!process.argv.includes("--check")) {
  writeFileSync(document, after);
} else if (after !== before) {
  console.error("docs/reference/flags.md is out of date: run node scripts/flags-table.ts");
  process.exitCode = 1;
}
