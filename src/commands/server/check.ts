// SPDX-License-Identifier: Apache-2.0

import { errorText } from "../../base/error-text.ts";
import { requireServerPlatform } from "../../base/server-platform.ts";
import {
  certificateFindings,
  isMigration,
  migrationFindings,
  type PreflightFinding,
  startProblems,
} from "../../server/assembly/index.ts";
import {
  type ConfigReport,
  type ConfigRow,
  ExitCode,
  type ServerConfig,
} from "../../server/config/index.ts";

/** Both conditions need the WAL and the store, which a running member keeps changing. */
const FORCED =
  "the start refuses --force-new-cluster if this member forms a quorum with those that run, or, except under the name etcd, if its last start " +
  "had the flag too and the cluster has other voters: remove the flag unless they are lost";

interface Examination {
  readonly found: readonly PreflightFinding[];
  readonly isPreflight?: boolean;
}

/** What only this machine and its peers show. */
async function examine(config: ServerConfig): Promise<Examination> {
  try {
    requireServerPlatform();
  } catch (error) {
    return { found: [{ level: "problem", text: errorText(error) }] };
  }
  const problems = await startProblems(config);
  // Unreadable directories or certificates would fail these checks in the same way.
  const migration = await migrationFindings(config).catch((error: unknown): PreflightFinding[] => [
    { level: "warning", text: `the checks for a migration from etcd failed: ${errorText(error)}` },
  ]);
  const found = [
    ...migration,
    ...(config.forceNewCluster ? [{ level: "warning", text: FORCED } as const] : []),
    ...certificateFindings(config),
    ...problems.map((text) => ({ level: "problem", text }) as const),
  ];
  return { found, isPreflight: problems.length === 0 && isMigration(config) };
}

/** Prints the configuration and its errors; returns the exit code that a start would have. */
export async function answerConfigQuestion(
  report: ConfigReport,
  output: { write(text: string): unknown },
): Promise<number> {
  const { rows, config } = report;
  const { found, isPreflight }: Examination = config ? await examine(config) : { found: [] };
  const texts = (wanted: PreflightFinding["level"]): string[] =>
    found.filter(({ level }) => level === wanted).map(({ text }) => text);
  const warnings = [...report.warnings, ...texts("warning")];
  const problems = [...report.problems, ...texts("problem")];
  const verdict = problems.length === 0 ? "The server would start." : "The server would not start.";
  const parts = [
    // Before a migration, the defaults would push the findings off the screen.
    ...table(isPreflight ? rows.filter(({ source }) => source !== "default") : rows),
    "",
    ...texts("note").map((note) => `Note: ${note}`),
    ...warnings.map((warning) => `Warning: ${warning}`),
    ...problems.map((problem) => `Problem: ${problem}`),
    verdict,
  ];
  output.write(`${parts.join("\n")}\n`);
  return problems.length === 0 ? ExitCode.ok : ExitCode.refused;
}

/** Explicitly set options come last, next to the errors. */
function table(rows: readonly ConfigRow[]): string[] {
  const isDefault = ({ source }: ConfigRow): boolean => source === "default";
  const sorted = [...rows.filter(isDefault), ...rows.filter((row) => !isDefault(row))];
  const width = (pick: (row: ConfigRow) => string): number =>
    Math.max(...rows.map((row) => pick(row).length));
  const [names, sources] = [width(({ name }) => name), width(({ source }) => source)];
  return sorted.map(
    ({ name, value, source }) => `${name.padEnd(names)}  ${source.padEnd(sources)}  ${value}`,
  );
}
