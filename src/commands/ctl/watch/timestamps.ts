// SPDX-License-Identifier: Apache-2.0

import type { WatchResponse } from "../../../api/gen/etcdserverpb.ts";
import { CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import type { Printer } from "../../../cli/print/printable.ts";
import type { Format } from "../../../cli/print/printer.ts";

/**
 * A printer of watches that adds the time of each answer: before every change in text formats, as a
 * separate field in JSON and YAML.
 * @throws {CommandFailure} for a format without room for it
 */
export function withTimestamps(
  format: Format,
  { watch }: Printer,
  now: () => Date = () => new Date(),
): Printer {
  if (watch === undefined || format === "protobuf") {
    const text = `--timestamps is not supported with ${format} output`;
    throw new CommandFailure(ExitCode.badFeature, text);
  }
  return { watch: (answer) => stamped(format, answer, watch, now().toISOString()) };
}

function stamped(
  format: Format,
  answer: WatchResponse,
  watch: NonNullable<Printer["watch"]>,
  time: string,
): string | Uint8Array {
  switch (format) {
    case "json":
      return String(watch(answer)).replace("{", `{"Time":"${time}",`);
    case "yaml":
      return String(watch(answer)).replace("---\n", `---\nTime: "${time}"\n`);
    case "fields":
      return `"Time" : "${time}"\n${watch(answer)}`;
    default: {
      const texts = answer.events.flatMap((event) => [
        Buffer.from(`${time} `),
        Buffer.from(watch({ ...answer, events: [event] })),
      ]);
      return Buffer.concat(texts);
    }
  }
}
