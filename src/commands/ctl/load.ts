// SPDX-License-Identifier: Apache-2.0

import { createReadStream, statSync } from "node:fs";
import { counted } from "../../base/counted.ts";
import { systemErrorText } from "../../base/system-error.ts";
import { escapeForTerminal } from "../../base/terminal-text.ts";
import { type Call, command } from "../../cli/command.ts";
import { commandDeadline, openSession, withClient } from "../../cli/connect.ts";
import { badArguments, CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import { uintFlag } from "../../cli/flags/flag.ts";
import { restoreFlags } from "../../cli/flags/key-flags.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import { Records } from "../../cli/keys/records.ts";
import { ByteProgress } from "../../cli/util/byte-progress.ts";
import { RpcError } from "../../client/index.ts";
import { dumpLines, parseDumpLine } from "./load/dump-lines.ts";
import { Loader, type LoadOutcome } from "./load/loader.ts";

export const load = command({
  words: ["load"],
  group: CtlGroup.keyValue,
  isOwn: true,
  summary: "Imports the keys and values of a dump",
  description:
    "Imports the keys and values of a dump.\n\n" +
    "Reads the output of `dump` from a file or the standard input. Skips keys that already\n" +
    "have the same value, so it is safe to repeat. Keys get the lease that they had in the dump;\n" +
    "those whose lease does not exist in the cluster, and locks, are skipped and listed.",
  examples: ["load app.jsonl", "load app.jsonl --dry-run"],
  synopsis: "load [options] [file]",
  args: {
    file: { name: "file", description: "file to read; the standard input by default" },
  },
  flags: {
    "max-txn-ops": uintFlag("maximum number of keys per transaction", 128n),
    ...restoreFlags,
  },
  run,
});

type Counts = Record<LoadOutcome, number>;

const NOTICES: Partial<Record<LoadOutcome, string>> = {
  permanent: "lease dropped",
  skipped: "skipped, its lease has expired",
  lock: "skipped, a lock or election",
};

async function run(call: Call): Promise<number> {
  const { values, positional, terminal } = call;
  const [path = "-"] = positional;
  if (positional.length > 1) throw badArguments("load accepts at most one file");
  const isDryRun = values.bool("dry-run");
  const session = await openSession(call);
  const records = await Records.open(call, session.format);
  const progress = new ByteProgress(terminal);
  const counts: Counts = { written: 0, unchanged: 0, permanent: 0, skipped: 0, lock: 0 };
  const done = (key: Uint8Array, outcome: LoadOutcome): void => {
    counts[outcome]++;
    const notice = NOTICES[outcome];
    if (notice !== undefined) terminal.error(`${notice}: ${escapeForTerminal(key)}\n`);
    if (isDryRun && (outcome === "written" || outcome === "permanent")) records.tell([key, "\n"]);
  };
  let failedLine = 0;
  try {
    await withClient(session.options, async (client) => {
      const loader = new Loader({
        client,
        keysMax: values.counter("max-txn-ops"),
        isDryRun,
        dropsExpiredLeases: values.bool("drop-expired-leases"),
        includesLocks: values.bool("include-locks"),
        callOptions: () => ({ deadlineMs: commandDeadline(values) }),
        done,
      });
      const input = path === "-" ? terminal.input() : readFile(path, progress);
      let lines = 0;
      for await (const line of dumpLines(input)) {
        lines++;
        if (line.trim() === "") continue;
        failedLine = lines;
        await loader.add(parseDumpLine(line));
      }
      await loader.flush();
    });
  } catch (cause) {
    throw failure(path, failedLine, isDryRun ? undefined : counts, cause);
  } finally {
    progress.finish();
  }
  report(records, counts, isDryRun);
  return ExitCode.success;
}

function report(records: Records, counts: Counts, isDryRun: boolean): void {
  const { unchanged, permanent, skipped, lock } = counts;
  const written = counts.written + permanent;
  const fields = { skipped: skipped + lock || undefined, dry_run: isDryRun || undefined };
  records.write(
    () => ({ written, unchanged, leases_left_out: permanent, ...fields }),
    () => [
      `${counted(written, "key")} written, ${unchanged} unchanged${isDryRun ? " (dry run)" : ""}\n`,
      permanent === 0 ? "" : `${counted(permanent, "key")} had a lease, which was dropped\n`,
      skipped === 0
        ? ""
        : `${counted(skipped, "key")} with an expired lease skipped; --drop-expired-leases ` +
          "loads them as permanent keys\n",
      lock === 0 ? "" : `${counted(lock, "lock")} skipped; --include-locks loads them\n`,
    ],
  );
  records.flush();
}

/** Reads a file and shows the progress on a terminal. */
async function* readFile(path: string, progress: ByteProgress): AsyncGenerator<Uint8Array> {
  const total = statSync(path).size;
  let done = 0;
  for await (const chunk of createReadStream(path)) {
    yield chunk;
    done += chunk.length;
    progress.update(done, total);
  }
}

/** Says where the load stopped and how to continue; `counts` is undefined in a dry run. */
function failure(path: string, line: number, counts: Counts | undefined, cause: unknown): unknown {
  const reason = reasonOf(path, cause);
  if (reason === undefined) return cause;
  if (line === 0) return new CommandFailure(ExitCode.error, reason, { cause });
  const loaded = counts === undefined ? 0 : counts.written + counts.permanent + counts.unchanged;
  const text = `line ${line}: ${reason}; ${counted(loaded, "key")} loaded, and it is safe to load the file again`;
  return new CommandFailure(ExitCode.error, text, { cause });
}

function reasonOf(path: string, cause: unknown): string | undefined {
  if (cause instanceof CommandFailure || cause instanceof RpcError) return cause.message;
  const isOfSystem = cause instanceof Error && "syscall" in cause;
  return isOfSystem ? `${path}: ${systemErrorText(cause)}` : undefined;
}
