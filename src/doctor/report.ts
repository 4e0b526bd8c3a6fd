// SPDX-License-Identifier: Apache-2.0
//
// The diagnosis as text and as JSON.

import { printable } from "../base/terminal-text.ts";
import type { CheckResult, Diagnosis, Finding } from "../core/diagnosis/index.ts";

export const titleOf = ({ member, summary }: Finding): string =>
  member === undefined ? summary : `${member.name} ${summary}`;

export function headline({ status, findings }: Diagnosis): string {
  const count = findings.filter(({ severity }) => severity !== "info").length;
  if (count > 0) return `${status.toUpperCase()}: ${count} ${count === 1 ? "problem" : "problems"}`;
  return status === "ok" ? "OK: no problem found" : "UNKNOWN: some checks could not run";
}

/** The checks that have not run everywhere, one line for each reason. */
export function gapLines(checks: readonly CheckResult[]): string[] {
  const byReason = new Map<string, string[]>();
  for (const { check, status, reasons } of checks) {
    for (const reason of reasons) {
      const key = `${status === "skipped" ? "Skipped" : "Unknown"}\n${reason}`;
      byReason.set(key, [...(byReason.get(key) ?? []), check]);
    }
  }
  const lines = [...byReason].map(([key, names]) => key.replace("\n", `: ${names.join(", ")} (`));
  const passed = checks.filter(({ status }) => status === "ok").map(({ check }) => check);
  return [
    ...lines
      .sort()
      .reverse()
      .map((line) => `${line})`),
    ...(passed.length === 0 ? [] : [`Passed: ${passed.join(", ")}`]),
  ];
}

/** A bundle can come from anybody, so no text of it reaches the terminal unescaped. */
export function reportText(diagnosis: Diagnosis): string {
  const blocks = diagnosis.findings.map((finding) => [
    `${finding.severity.toUpperCase()}: ${titleOf(finding)}`,
    `  Evidence: ${finding.evidence}`,
    `  ${finding.advice}`,
    `    ${finding.command}`,
    `  Manual: docs/${finding.page}`,
  ]);
  const all = [[headline(diagnosis)], ...blocks, gapLines(diagnosis.checks)];
  return `${all.map((lines) => lines.map((line) => printable(line)).join("\n")).join("\n\n")}\n`;
}

/** Every field is always present. */
export function reportJson({ status, findings, checks }: Diagnosis): string {
  const listed = findings.map((finding) => {
    const { check, severity, member, evidence, advice, command, page } = finding;
    const owner = { member: member?.name ?? null, memberId: member?.id ?? null };
    const summary = titleOf(finding);
    return { check, severity, ...owner, summary, evidence, advice, command, page: `docs/${page}` };
  });
  return `${JSON.stringify({ status, findings: listed, checks })}\n`;
}
