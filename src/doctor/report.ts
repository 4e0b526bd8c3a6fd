// SPDX-License-Identifier: Apache-2.0
//
// The diagnosis as text and as data.

import { printable } from "../base/terminal-text.ts";
import {
  type CheckResult,
  type Diagnosis,
  type DoctorFinding,
  titleOf,
} from "./diagnosis/index.ts";

/** Findings that need the same steps, as one. */
export interface Section extends Omit<DoctorFinding, "evidence"> {
  readonly title: string;
  readonly evidence: readonly string[];
}

/** The distinct texts of some findings, each with the members that it is about. */
function byText(findings: readonly DoctorFinding[], textOf: (finding: DoctorFinding) => string) {
  return [...Map.groupBy(findings, textOf)].map(([text, group]) => {
    return { text, names: [...new Set(group.flatMap(({ member }) => member?.name ?? []))] };
  });
}

export function sectionsOf({ findings }: Diagnosis): Section[] {
  const groups = Map.groupBy(findings, ({ check, severity, advice, command, remedy }) =>
    [check, severity, advice, command, remedy?.command].join("\n"),
  );
  return [...groups.values()].map((group) => {
    const titles = byText(group, ({ summary }) => summary).map(({ text, names }) =>
      `${names.length > 1 ? "each of " : ""}${names.join(", ")} ${text}`.trimStart(),
    );
    const evidence = byText(group, (finding) => finding.evidence).map(({ text, names }, _, all) =>
      all.length > 1 && names.length > 0 ? `${names.join(", ")}: ${text}` : text,
    );
    const first = group[0] as DoctorFinding;
    return { ...first, title: `${first.severity.toUpperCase()}: ${titles.join("; ")}`, evidence };
  });
}

export function headline(diagnosis: Diagnosis): string {
  const { status } = diagnosis;
  const count = sectionsOf(diagnosis).filter(({ severity }) => severity !== "info").length;
  if (count > 0) return `${status.toUpperCase()}: ${count} ${count === 1 ? "problem" : "problems"}`;
  return status === "ok" ? "OK: no problem found" : "UNKNOWN: some checks could not run";
}

/**
 * The checks that have not run everywhere, one line for each reason.
 * @param isBrief whether the skipped ones share one line, without their reasons, and so do those of silent members
 */
export function gapLines(checks: readonly CheckResult[], isBrief = false): string[] {
  const all = checks.flatMap(({ check, notChecked }) =>
    notChecked.map((gap) => ({ ...gap, check })),
  );
  const gaps = all.filter(({ silentMembers }) => !isBrief || silentMembers === undefined);
  const silent = new Set(isBrief ? all.flatMap(({ silentMembers = [] }) => silentMembers) : []);
  const linesOf = (label: string): string[] => {
    const some = gaps.filter(({ status }) => status === label.toLowerCase());
    return [...Map.groupBy(some, ({ reason }) => reason)].map(
      ([reason, group]) => `${label}: ${group.map(({ check }) => check).join(", ")} (${reason})`,
    );
  };
  const passed = checks
    .filter(({ status }) => status === "ok")
    .map(({ check, notChecked }) => (notChecked.length > 0 ? `${check} (in part)` : check));
  const skipped = checks.filter(({ status }) => status === "skipped").map(({ check }) => check);
  const brief = skipped.length > 0 ? [`Skipped: ${skipped.join(", ")} (-w yaml says why)`] : [];
  return [
    ...(silent.size > 0 ? [`Unknown: not checked at ${[...silent].join(", ")} (no response)`] : []),
    ...linesOf("Unknown"),
    ...(isBrief ? brief : linesOf("Skipped")),
    ...(passed.length === 0 ? [] : [`Passed: ${passed.join(", ")}`]),
  ];
}

/** A bundle can come from anybody, so no text of it reaches the terminal unescaped. */
export function reportText(diagnosis: Diagnosis): string {
  const blocks = sectionsOf(diagnosis).map(({ title, evidence, advice, command, remedy, page }) => [
    title,
    ...evidence.map((text) => `  Evidence: ${text}`),
    `  ${advice}`,
    `    ${command}`,
    ...(remedy ? [`  ${remedy.text}`, `    ${remedy.command}`] : []),
    `  Manual: docs/${page}`,
  ]);
  const reason = diagnosis.problem === "" ? [] : [`  ${diagnosis.problem}`];
  const all = [[headline(diagnosis), ...reason], ...blocks, gapLines(diagnosis.checks, true)];
  return `${all.map((lines) => lines.map((line) => printable(line)).join("\n")).join("\n\n")}\n`;
}

/** For JSON and YAML. Every field is always present, and each member keeps its own findings. */
export function reportData({ status, findings, checks }: Diagnosis): object {
  return {
    status,
    findings: findings.map((finding) => {
      const { check, severity, member, evidence, advice, command, remedy = null, page } = finding;
      const owner = { member: member?.name ?? null, memberId: member?.id ?? null };
      const texts = { summary: titleOf(finding), evidence, advice, command, remedy };
      return { check, severity, ...owner, ...texts, page: `docs/${page}` };
    }),
    checks: checks.map(({ check, status, notChecked }) => {
      return { check, status, reasons: notChecked.map(({ reason }) => reason) };
    }),
  };
}
