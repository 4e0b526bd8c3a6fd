// SPDX-License-Identifier: Apache-2.0

import { localTime } from "../../base/local-time.ts";
import type { Call } from "../command.ts";

export type Console = Pick<Call, "program" | "terminal">;

export type ConsoleValue = string | number | boolean | readonly string[];
/** Names and values in output order. */
export type ConsoleFields = readonly (readonly [name: string, value: ConsoleValue])[];

export type ConsoleLevel = "info" | "warn" | "error";

/** Writes a step of the offline program to standard error. Under etcdutl's name, it is a log line in its format. */
export function logToConsole(
  { program, terminal }: Console,
  caller: string,
  message: string,
  fields: ConsoleFields = [],
  level: ConsoleLevel = "info",
): void {
  if (program.isExact !== true) {
    const details = fields.map(([name, value]) => `${name} ${valueText(value)}`).join(", ");
    terminal.error(
      `${level === "info" ? "" : "Warning: "}${message}${details && ` (${details})`}\n`,
    );
    return;
  }
  const json = fields.map(([name, value]) => `${JSON.stringify(name)}: ${valueText(value)}`);
  const end = fields.length === 0 ? "" : `\t{${json.join(", ")}}`;
  terminal.error(`${zonedTime(new Date())}\t${level}\t${caller}\t${message}${end}\n`);
}

/** Lists the data that may be missing if only the store is left of a member. */
export function logRescued(call: Console, caller: string, index: number): void {
  const text =
    "using the store without its WAL: the last writes before the member stopped may be " +
    "missing";
  logToConsole(call, caller, text, [["last-entry", index]], "warn");
}

function valueText(value: ConsoleValue): string {
  if (typeof value !== "object") return JSON.stringify(value);
  return `[${value.map((item) => JSON.stringify(item)).join(", ")}]`;
}

/** To the second, with the UTC offset of the local time zone, like in Go. */
function zonedTime(now: Date): string {
  const offsetMinutes = -now.getTimezoneOffset();
  const local = localTime(now.getTime());
  if (offsetMinutes === 0) return `${local}Z`;
  const pad = (value: number): string => String(Math.floor(value)).padStart(2, "0");
  const minutes = Math.abs(offsetMinutes);
  return `${local}${offsetMinutes < 0 ? "-" : "+"}${pad(minutes / 60)}:${pad(minutes % 60)}`;
}
