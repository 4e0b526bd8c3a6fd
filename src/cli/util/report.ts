// SPDX-License-Identifier: Apache-2.0

import { parseExactJson } from "../../base/exact-json.ts";
import type { Call } from "../command.ts";
import { CommandFailure, ExitCode } from "../failures/exit-code.ts";
import { type Format, isFormat } from "../print/printer.ts";
import { drawTable } from "../print/table.ts";

/** One answer of the offline program, in all output formats. */
export interface Report {
  readonly titles: readonly string[];
  /** One text per title. */
  readonly cells: readonly string[];
  /** Names and values for the format `fields`. */
  readonly fields: readonly (readonly [name: string, value: string | number])[];
  /** The complete JSON text. */
  readonly json: string;
}

/** The requested format; an unknown one ends the command. */
export function reportFormat({ values, program }: Call): Format {
  const name = values.text("write-out");
  if (isFormat(name, program.isExact === true)) return name;
  throw new CommandFailure(ExitCode.badFeature, "unsupported output format");
}

export async function printReport(
  { terminal }: Call,
  format: Format,
  report: Report,
): Promise<void> {
  switch (format) {
    case "simple":
      return terminal.out(`${report.cells.join(", ")}\n`);
    case "fields": {
      const lines = report.fields.map(([name, value]) => `"${name}" : ${value}\n`);
      return terminal.out(lines.join(""));
    }
    case "json":
      return terminal.out(`${report.json}\n`);
    case "table":
      return terminal.out(drawTable({ titles: report.titles, rows: [report.cells] }));
    case "yaml": {
      const { yamlText } = await import("../print/yaml-text.ts");
      return terminal.out(yamlText(parseExactJson(report.json)));
    }
    case "protobuf": {
      const text = "protobuf not supported as output format";
      throw new CommandFailure(ExitCode.badFeature, text);
    }
  }
}
