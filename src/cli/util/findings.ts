// SPDX-License-Identifier: Apache-2.0

import { counted } from "../../base/counted.ts";
import { parseExactJson } from "../../base/exact-json.ts";
import { type Findings, findingPosition } from "../../offline/index.ts";
import type { Call } from "../command.ts";
import { CommandFailure, ExitCode } from "../failures/exit-code.ts";

/** Exit codes of checks; 1 is for checks that could not run. */
export const FindingsExit = { clean: 0, warnings: 2, errors: 3 } as const;

/**
 * Returns what converts one JSON text to the requested format, or undefined for plain text. Other formats
 * end the command. In YAML, the records of a `list` are items of one list.
 */
export async function structuredFormat(
  { values }: Call,
  shape: "document" | "list" = "document",
): Promise<((json: string) => string) | undefined> {
  const name = values.text("write-out");
  if (name === "simple") return undefined;
  if (name === "json") return (json) => json;
  if (name !== "yaml") {
    const text = "unsupported output format; use simple, json or yaml";
    throw new CommandFailure(ExitCode.badFeature, text);
  }
  const { yamlText } = await import("../print/yaml-text.ts");
  return (json) =>
    shape === "list"
      ? yamlText([parseExactJson(json)]).slice(0, -1)
      : yamlText(parseExactJson(json));
}

export function findingsExit({ errors, warnings }: Findings): number {
  if (errors > 0) return FindingsExit.errors;
  return warnings > 0 ? FindingsExit.warnings : FindingsExit.clean;
}

/** One line per finding. */
export function findingLines({ list, errors, warnings }: Findings): string {
  const lines = list.map((finding) => {
    const { severity, problem, remedy } = finding;
    return `${severity}: ${findingPosition(finding)}: ${problem}; ${remedy}\n`;
  });
  const left = errors + warnings - list.length;
  return lines.join("") + (left > 0 ? `... and ${left} more\n` : "");
}

/** `clean`, or the number of findings by severity. */
export function findingCount({ errors, warnings }: Findings): string {
  if (errors === 0 && warnings === 0) return "clean";
  return `${counted(errors, "error")}, ${counted(warnings, "warning")}`;
}

/** The findings and further fields, as one JSON text. */
export function findingsJson(findings: Findings, rest: Readonly<Record<string, unknown>>): string {
  const { list, errors, warnings } = findings;
  return `${JSON.stringify({ findings: list, errors, warnings, ...rest })}\n`;
}
