// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import type { ByteText } from "../../base/byte-text.ts";
import { type Call, command } from "../../cli/command.ts";
import { openSession, printAnswer, type Session, withClient } from "../../cli/connect.ts";
import { badArguments, CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import { boolFlag } from "../../cli/flags/flag.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import {
  type LeaseSession,
  openLeaseSession,
  revokingIfStopped,
} from "../../cli/recipes/lease-session.ts";
import { catchStopSignals, type StopSignals } from "../../cli/terminal/stop-signals.ts";
import type { Client } from "../../client/index.ts";
import { campaign, observe, resign } from "./elect/election.ts";

export const elect = command({
  words: ["elect"],
  group: CtlGroup.concurrency,
  summary: "Takes part in a leader election, or observes one",
  examples: ["elect jobs worker-1", "elect --listen jobs"],
  synopsis: "elect <election-name> [proposal]",
  args: {
    "election-name": { name: "election-name", required: true, description: "the election" },
    proposal: { name: "proposal", description: "value to publish as the leader" },
  },
  flags: {
    listen: boolFlag("observe the election without taking part", { char: "l" }),
  },
  run,
});

const TTL_SECONDS = 60;

async function run(call: Call): Promise<number> {
  const [name, proposal] = call.positional;
  if (name === undefined || call.positional.length > 2) {
    throw badArguments("elect takes one election name argument and an optional proposal argument");
  }
  const session = await openSession(call);
  const listen = call.values.bool("listen");
  if (proposal === undefined && !listen) {
    throw badArguments("no proposal argument but -l not set");
  }
  if (proposal !== undefined && listen) throw badArguments("proposal given but -l is set");
  return withClient(session.options, async (client) => {
    const lease = await openLeaseSession(client, TTL_SECONDS, session.options.dialTimeoutMs);
    // Until here there is nothing to clean up, and an interrupt just ends the program.
    const stop = catchStopSignals();
    const election = { call, session, client, lease, stop };
    try {
      return proposal === undefined
        ? await listenTo(name, election)
        : await stand({ name, proposal }, election);
    } finally {
      stop.release();
    }
  });
}

interface ElectionSession {
  readonly call: Call;
  readonly session: Session;
  readonly client: Client;
  readonly lease: LeaseSession;
  readonly stop: StopSignals;
}

async function listenTo(name: ByteText, election: ElectionSession): Promise<number> {
  const { call, session, client, stop } = election;
  for await (const leader of observe(client, name, stop.signal)) {
    printAnswer(call.terminal, session.format, session.printer.get, leader);
  }
  if (!stop.signal.aborted) throw new CommandFailure(ExitCode.error, "elect: observer lost");
  return ExitCode.success;
}

async function stand(
  candidate: { readonly name: ByteText; readonly proposal: ByteText },
  { call, session, client, lease, stop }: ElectionSession,
): Promise<number> {
  const leadership = await campaign(client, lease.id, candidate, stop.signal);
  const options = { signal: stop.signal, repeatable: true };
  const reading = client.call(KVService.range, { key: leadership.key }, options);
  const response = await revokingIfStopped(client, lease.id, stop.signal, reading);
  printAnswer(call.terminal, session.format, session.printer.get, response);
  const end = await Promise.race([
    stop.received.then(() => "stopped"),
    lease.lost.then(() => "lost"),
  ]);
  if (end === "lost") throw new CommandFailure(ExitCode.error, "elect: session expired");
  await resign(client, leadership);
  return ExitCode.success;
}
