// SPDX-License-Identifier: Apache-2.0

import { parseExactJson } from "../../base/exact-json.ts";
import type { Call } from "../command.ts";
import { CommandFailure, ExitCode } from "../failures/exit-code.ts";
import type { Format } from "../print/printer.ts";
import { drawTable } from "../print/table.ts";
import { isInteractive } from "../terminal/interactive.ts";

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

export async function printReport(call: Call, format: Format, report: Report): Promise<void> {
  const { terminal } = call;
  if (isInteractive(call)) {
    const width = Math.max(...report.titles.map(({ length }) => length));
    const lines = report.titles.map((title, at) => `${title.padEnd(width)}  ${report.cells[at]}\n`);
    return terminal.out(lines.join(""));
  }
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
