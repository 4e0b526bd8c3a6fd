// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import { parseGoInt64 } from "../../base/go-number.ts";
import { type Call, command } from "../../cli/command.ts";
import { commandDeadline, openSession, withClient } from "../../cli/connect.ts";
import { badArguments, CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import { boolFlag, toCounter } from "../../cli/flags/flag.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import { type Client, isRpcError } from "../../client/index.ts";

export const compaction = command({
  words: ["compaction"],
  group: CtlGroup.keyValue,
  summary: "Compacts the history before a revision",
  examples: ["compaction --physical 4711"],
  synopsis: "compaction [options] <revision>",
  args: {
    revision: {
      name: "revision",
      required: true,
      description: "oldest revision to keep, or latest for the current one",
    },
  },
  flags: {
    physical: boolFlag("wait until the old revisions have been removed from the database"),
  },
  run,
});

async function run(call: Call): Promise<number> {
  const { values, positional, terminal, program } = call;
  const [word] = positional;
  const isExact = program.isExact === true;
  if (word === undefined || positional.length > 1) {
    const advice = isExact ? "" : ": a revision, or latest to remove all history, which undo needs";
    throw badArguments(`compaction command needs 1 argument${advice}`);
  }
  const given = word === "latest" && !isExact ? undefined : parsed(word);
  const session = await openSession(call);
  const physical = values.bool("physical");
  const revision = await withClient(session.options, async (client) => {
    const deadlineMs = commandDeadline(values);
    const target = given ?? (await currentRevision(client, deadlineMs));
    const options = { deadlineMs, isOptional: given === undefined };
    try {
      await client.call(KVService.compact, { revision: target, physical }, options);
    } catch (error) {
      // A job that runs regularly finds an idle cluster compacted already.
      if (given !== undefined || !isRpcError(error, rpcErrors.compacted)) throw error;
    }
    return target;
  });
  terminal.out(`compacted revision ${revision}\n`);
  return ExitCode.success;
}

function parsed(word: string): number {
  const revision = parseGoInt64(word, 10);
  if (!revision.ok) throw new CommandFailure(ExitCode.error, revision.error);
  return toCounter(revision.value);
}

async function currentRevision(client: Client, deadlineMs: number): Promise<number> {
  const request = { key: Uint8Array.of(0), countOnly: true };
  const { header } = await client.call(KVService.range, request, { deadlineMs, repeatable: true });
  return header?.revision ?? 0;
}
