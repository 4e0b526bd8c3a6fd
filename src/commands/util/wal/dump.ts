// SPDX-License-Identifier: Apache-2.0

import { encodeText } from "../../../base/byte-text.ts";
import { type Call, command } from "../../../cli/command.ts";
import { ExitCode } from "../../../cli/failures/exit-code.ts";
import { UsageFailure } from "../../../cli/failures/usage-failure.ts";
import { int64Flag, listFlag, textFlag } from "../../../cli/flags/flag.ts";
import { inCompatMode } from "../../../cli/util/database.ts";
import { structuredFormat } from "../../../cli/util/findings.ts";
import { walLocationFlags, walReading } from "../../../cli/util/wal-location.ts";
import {
  dumpWal,
  RECORD_KINDS,
  REQUEST_KINDS,
  recordJson,
  recordText,
  type WalDumpOutput,
  type WalFilter,
} from "../../../offline/index.ts";

export const walDump = command({
  words: ["wal", "dump"],
  summary: "Shows the records of a WAL and their requests",
  description: `Shows the records of a WAL and their requests, one per line.

The WAL may be of etcdx or of etcd 3.4 to 3.7. Passwords and tokens are masked. If several filters
are set, a record must match all of them.`,
  examples: ["wal dump --data-dir /var/lib/etcd"],
  synopsis: "dump --data-dir <directory>",
  flags: {
    ...walLocationFlags,
    from: int64Flag("show entries and snapshots from this index on"),
    to: int64Flag("show entries and snapshots up to this index"),
    term: int64Flag("show entries, snapshots and hard states of this term"),
    kind: listFlag(
      "show only these kinds of records and requests, comma-separated, such as state,put,txn",
      [],
    ),
    prefix: textFlag("show only entries that read or write keys with this prefix"),
  },
  run,
});

/** Output is buffered up to about this size. */
const OUTPUT_BYTES = 64 * 1024;

async function run(call: Call): Promise<number> {
  inCompatMode(call, 0);
  const format = await structuredFormat(call, "list");
  const filter = filterOf(call);
  const { terminal } = call;
  let lines = "";
  let file = "";
  let torn = "";
  const add = (line: string): void => {
    lines += `${line}\n`;
    if (lines.length < OUTPUT_BYTES) return;
    terminal.out(lines);
    lines = "";
  };
  const output: WalDumpOutput = {
    record: (place, record) => {
      if (!format && place.file !== file) add(`${place.file}:`);
      ({ file } = place);
      add(format ? format(recordJson(place, record)) : recordText(place, record));
    },
    torn: (place, problem, remedy) => {
      const at = `${place.file} at offset ${place.offset} (record ${place.number})`;
      torn = `Warning: ${at}: the last record is incomplete: ${problem}; ${remedy}\n`;
    },
  };
  try {
    await walReading(call, { storeTimes: 0, printsRows: true }, (place) =>
      dumpWal({ ...place, filter }, output),
    );
  } finally {
    terminal.out(lines);
  }
  if (torn !== "") terminal.error(torn);
  return ExitCode.success;
}

function filterOf({ values }: Call): WalFilter {
  const number = (name: string): number | undefined =>
    values.changed(name) ? values.counter(name) : undefined;
  const kinds = values.changed("kind") ? values.list("kind") : undefined;
  const known = [...RECORD_KINDS, ...REQUEST_KINDS];
  const unknown = kinds?.find((kind) => !known.includes(kind));
  if (unknown !== undefined) {
    throw new UsageFailure(`unknown kind "${unknown}"; use ${known.join(", ")}`);
  }
  const prefix = values.changed("prefix") ? encodeText(values.text("prefix")) : undefined;
  return { from: number("from"), to: number("to"), term: number("term"), kinds, prefix };
}
