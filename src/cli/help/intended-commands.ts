// SPDX-License-Identifier: Apache-2.0

const STATUS = ["etcdx top --once", "etcdx ctl endpoint status"];
const BACKUP = ["etcdx ctl snapshot save", "etcdx util snapshot list"];
const RESTORE = ["etcdx util snapshot restore", "etcdx ctl undo"];
const DELETE = ["etcdx ctl del"];
const SEARCH = ["etcdx ctl grep"];

/** What other tools call the commands for keys. */
const SYNONYMS: Readonly<Record<string, readonly string[]>> = {
  rm: DELETE,
  delete: DELETE,
  remove: DELETE,
  set: ["etcdx ctl put"],
  export: ["etcdx ctl dump", "etcdx util export"],
  import: ["etcdx ctl load"],
  find: SEARCH,
  search: SEARCH,
};

/** Commands that users guess, and the commands that do the job. Similar spellings cannot find these. */
const INTENDED: ReadonlyMap<string, readonly string[]> = new Map([
  ["etcdx status", STATUS],
  ["etcdx health", STATUS],
  ["etcdx ctl status", STATUS],
  ["etcdx ctl health", ["etcdx ctl endpoint health"]],
  ["etcdx backup", BACKUP],
  ["etcdx ctl backup", BACKUP],
  ["etcdx util backup", BACKUP],
  ["etcdx ctl snapshot list", ["etcdx util snapshot list"]],
  ["etcdx util snapshot save", ["etcdx ctl snapshot save"]],
  ["etcdx restore", RESTORE],
  ["etcdx ctl restore", RESTORE],
  ["etcdx -v", ["etcdx --version"]],
  ["etcdx -V", ["etcdx --version"]],
  ["etcdx ctl context ls", ["etcdx ctl context list"]],
  ["etcdx ctl context rm", ["etcdx ctl context remove"]],
  ["etcdx ctl context delete", ["etcdx ctl context remove"]],
  ...Object.entries(SYNONYMS).flatMap(([word, meant]) =>
    ["etcdx", "etcdx ctl"].map((name) => [`${name} ${word}`, meant] as const),
  ),
  ["etcdx start", ["etcdx server", "etcdx dev"]],
]);

/** @param typed the program's name and the words up to the unknown one */
export function intendedCommands(typed: string): readonly string[] | undefined {
  return INTENDED.get(typed);
}
