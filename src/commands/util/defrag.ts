// SPDX-License-Identifier: Apache-2.0

import { formatGoDuration, nanosecondsToMs } from "../../base/go-duration.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { siBytes } from "../../base/si-bytes.ts";
import { type Call, command } from "../../cli/command.ts";
import { CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import { boolFlag, textFlag } from "../../cli/flags/flag.ts";
import { UtilGroup } from "../../cli/help/command-groups.ts";
import { logToConsole } from "../../cli/util/console-log.ts";
import { longWork } from "../../cli/util/long-work.ts";
import { requireFlags } from "../../cli/util/required-flags.ts";
import {
  type DefragmentHooks,
  defragmentMember,
  rebuildMemberIndex,
} from "../../offline/defragment.ts";
import { NodeDisk } from "../../platform/node-disk.ts";

export const defrag = command({
  words: ["defrag"],
  group: UtilGroup.files,
  summary: "Defragments the store of a stopped member to free disk space",
  description: `Defragments the store of a stopped member to free disk space.

The store, of etcdx or Go etcd, is replaced by a defragmented copy, so the disk needs space for both.
Use etcdx ctl defrag for a running member.`,
  examples: ["defrag --data-dir /var/lib/etcd"],
  synopsis: "defrag",
  flags: {
    "data-dir": textFlag("data directory of the stopped member (required)"),
    "rebuild-index": boolFlag("rebuild the key index and the keys of leases from the rows"),
  },
  run,
});

const CALLER = "backend/backend.go";

async function run(call: Call): Promise<number> {
  const { values } = call;
  requireFlags(call, "data-dir");
  const dataDir = values.text("data-dir");
  const request = { dataDir, lockWaitMs: nanosecondsToMs(values.bigint("timeout")) };
  const defragment = values.bool("rebuild-index") ? rebuildMemberIndex : defragmentMember;
  const progress = call.program.isExact === true ? logged : told;
  try {
    await longWork(call, { isOfEtcd: true }, (hooks, clear) =>
      defragment(new NodeDisk(), request, { ...hooks, ...progress(call, clear) }),
    );
  } catch (cause) {
    if (!(cause instanceof OperatingError)) throw cause;
    const text = `Failed to defragment etcd data[${dataDir}] (${cause.message})`;
    throw new CommandFailure(ExitCode.error, text, { cause });
  }
  return ExitCode.success;
}

type Progress = Pick<DefragmentHooks, "begun" | "done">;

/** The sentences of etcdx at the start and the end. */
function told(call: Call, clear: () => void): Progress {
  return {
    begun: (path, bytes) => call.terminal.error(`Defragmenting ${path} (${siBytes(bytes)})\n`),
    done: (path, bytesBefore, bytes) => {
      clear();
      call.terminal.error(
        `Defragmented ${path} from ${siBytes(bytesBefore)} to ${siBytes(bytes)}\n`,
      );
    },
  };
}

/** The log lines of etcdutl at the start and the end. */
function logged(call: Call, clear: () => void): Progress {
  const start = process.hrtime.bigint();
  return {
    begun: (path, bytes) => {
      logToConsole(call, `${CALLER}:537`, "defragmenting", [
        ["path", path],
        ["current-db-size-bytes", bytes],
        ["current-db-size", siBytes(bytes)],
      ]);
    },
    done: (path, bytesBefore, bytes) => {
      clear();
      logToConsole(call, `${CALLER}:612`, "finished defragmenting directory", [
        ["path", path],
        ["current-db-size-bytes-diff", bytes - bytesBefore],
        ["current-db-size-bytes", bytes],
        ["current-db-size", siBytes(bytes)],
        ["took", formatGoDuration(process.hrtime.bigint() - start)],
      ]);
    },
  };
}
