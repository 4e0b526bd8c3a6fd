// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { encodeText } from "../../base/byte-text.ts";
import { type Call, command } from "../../cli/command.ts";
import {
  commandDeadline,
  openSession,
  printAnswer,
  type Session,
  withClient,
} from "../../cli/connect.ts";
import { programEnvironment } from "../../cli/contexts/connection-source.ts";
import { badArguments, CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import { int64Flag } from "../../cli/flags/flag.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import {
  type LeaseSession,
  openLeaseSession,
  revokingIfStopped,
} from "../../cli/recipes/lease-session.ts";
import { runCommand } from "../../cli/run-command.ts";
import { type LogFields, logLine } from "../../cli/terminal/log-line.ts";
import { catchStopSignals, type StopSignals } from "../../cli/terminal/stop-signals.ts";
import type { Client } from "../../client/index.ts";
import { hasExpired } from "../../recovery/undo/restore-key.ts";
import { acquireLock, type HeldLock, LockSessionExpired, releaseLock } from "./lock/lock-recipe.ts";

export const lock = command({
  words: ["lock"],
  group: CtlGroup.concurrency,
  summary: "Acquires a lock, and optionally runs a command while holding it",
  examples: ["lock jobs/backup", "lock jobs/backup ./backup.sh"],
  synopsis: "lock <lockname> [exec-command arg1 arg2 ...]",
  args: {
    lockname: { name: "lockname", required: true, description: "name of the lock" },
    "exec-command": { name: "exec-command", description: "command to run while holding the lock" },
  },
  flags: {
    ttl: int64Flag("time to live of the lock in seconds, if this process dies", 10n),
  },
  run,
});

const TTL_SECONDS_DEFAULT = 60;

async function run(call: Call): Promise<number> {
  const [name, ...command] = call.positional;
  if (name === undefined) {
    const text = "lock takes a lock name argument and an optional command to execute";
    throw badArguments(text);
  }
  // As early as possible, so that every interrupt is handled.
  const stop = catchStopSignals();
  const session = await openSession(call);
  return withClient(session.options, async (client) => {
    try {
      const { dialTimeoutMs } = session.options;
      const lease = await openLeaseSession(client, timeToLive(call), dialTimeoutMs, {
        signal: stop.signal,
      });
      const held = await acquireLock(client, lease.id, encodeText(name), stop.signal);
      if (command.length > 0) return await runLocked(call, client, { held, lease, stop }, command);
      return await hold(call, session, client, { held, lease, stop });
    } catch (error) {
      if (!(error instanceof LockSessionExpired)) throw error;
      throw new CommandFailure(ExitCode.error, error.message, { cause: error });
    } finally {
      stop.release();
    }
  });
}

/** In seconds; an invalid TTL is replaced, with a warning. */
function timeToLive({ program, values, terminal }: Call): number {
  const given = values.counter("ttl");
  if (given > 0) return given;
  const fields: LogFields = [
    ["logger", "etcd-client"],
    ["caller", "concurrency/session.go:133"],
    ["msg", "WithTTL(): TTL should be > 0, preserving current TTL"],
    ["current-session-ttl", TTL_SECONDS_DEFAULT],
  ];
  const plain = `Warning: --ttl must be positive, so the lock has ${TTL_SECONDS_DEFAULT} seconds\n`;
  terminal.error(program.isExact ? logLine("warn", fields) : plain);
  return TTL_SECONDS_DEFAULT;
}

/** Runs the command under the lock, and always releases the lock. */
async function runLocked(
  call: Call,
  client: Client,
  { held: { key, header }, lease }: Hold,
  command: readonly string[],
): Promise<number> {
  const own = {
    ETCD_LOCK_KEY: Buffer.from(key).toString(),
    ETCD_LOCK_REV: String(header?.revision ?? 0),
  };
  const inherited = programEnvironment(call);
  // With etcdctl, the variables of an outer lock replace those of this one.
  const variables = call.program.isExact ? { ...own, ...inherited } : { ...inherited, ...own };
  // etcdctl lets the command go on, although another client may have the lock.
  const lost = call.program.isExact === true ? undefined : lease.lost;
  let isLost = false;
  const stopped = lost?.then(() => (isLost = true));
  const { problem, exitCode } = await runCommand(command, variables, stopped);
  if (isLost) throw lockLost("so the command was terminated");
  const released = releaseLock(client, key);
  if (problem === undefined) {
    const hadKey = await released;
    // A release that was sent twice also finds no key, but leaves the lease.
    if (
      lost &&
      !hadKey &&
      (await hasExpired(client, lease.id, { deadlineMs: commandDeadline(call.values) }))
    )
      throw lockLost("and another client may have held it before the command ended");
    return ExitCode.success;
  }
  await released.catch(() => {});
  // Systems keep the lowest byte: -1, for a signal, becomes 255.
  throw new CommandFailure((exitCode ?? ExitCode.error) & 0xff, problem);
}

function lockLost(consequence: string): CommandFailure {
  const text = `the lock was lost, ${consequence}; to outlast longer outages, raise --ttl`;
  return new CommandFailure(ExitCode.error, text);
}

interface Hold {
  readonly held: HeldLock;
  readonly lease: LeaseSession;
  readonly stop: StopSignals;
}

/** Prints the lock's key and holds it until a stop signal. */
async function hold(
  { terminal }: Call,
  { format, printer }: Session,
  client: Client,
  { held, lease: { id, lost }, stop }: Hold,
): Promise<number> {
  const options = { signal: stop.signal, repeatable: true };
  const reading = client.call(KVService.range, { key: held.key }, options);
  const response = await revokingIfStopped(client, id, stop.signal, reading);
  if (response.kvs.length === 0) throw new CommandFailure(ExitCode.error, "lock lost on init");
  printAnswer(terminal, format, printer.get, response);
  const end = await Promise.race([stop.received.then(() => "stopped"), lost.then(() => "lost")]);
  if (end === "lost") throw new CommandFailure(ExitCode.error, "session expired");
  await releaseLock(client, held.key);
  return ExitCode.success;
}
