// SPDX-License-Identifier: Apache-2.0
//
// What the commands `top` and `doctor` share.

import { CommandFailure, ExitCode } from "../failures/exit-code.ts";
import { type Flags, listFlag } from "../flags/flag.ts";
import type { Format } from "../print/printer.ts";

export const pollingFlags: Flags = {
  "metrics-endpoints": listFlag(
    "URLs that serve the members' /metrics, if their client ports do not",
    [],
  ),
};

/**
 * Writes data as JSON or YAML; undefined for text.
 * @throws {CommandFailure} for any other format
 */
export async function dataTextOf(format: Format): Promise<((data: object) => string) | undefined> {
  if (format === "simple") return undefined;
  if (format === "json") return (data) => `${JSON.stringify(data)}\n`;
  if (format === "yaml") return (await import("../print/yaml-text.ts")).yamlText;
  throw new CommandFailure(ExitCode.badFeature, `${format} not supported as output format`);
}
