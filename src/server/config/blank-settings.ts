// SPDX-License-Identifier: Apache-2.0
//
// A template or an unset shell variable can leave an option blank, which must not remove a protection unnoticed.

import type { Settings } from "./settings.ts";

/** Blank, these would leave backups on the machine. */
const REJECTED: readonly string[] = ["backup-to"];
/** For these, a blank value has always been a way to say "off". */
const WARNED: readonly string[] = [
  "backup-dir",
  "backup-command",
  "backup-recipients",
  "archive",
  "audit-log",
  "audit-log-read-prefixes",
  "audit-log-on-failure",
];

/** @param blank the options whose key has no value, or whose variable is empty */
export function blankSettings(settings: Settings, blank: readonly string[]) {
  const isEmpty = (name: string): boolean => {
    const value = settings.value(name);
    return value.kind === "text"
      ? value.text === ""
      : value.kind === "list" && value.items.join("") === "";
  };
  const hasBackups = settings.text("backup-dir") !== "";
  return {
    problems: REJECTED.filter((name) => hasBackups && blank.includes(name)).map(
      (name) => `--${name} is blank: give it a value, or remove it to do without`,
    ),
    warned: WARNED.filter((name) => (settings.isSet(name) ? isEmpty(name) : blank.includes(name))),
  };
}
