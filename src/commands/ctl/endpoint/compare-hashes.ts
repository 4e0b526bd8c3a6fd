// SPDX-License-Identifier: Apache-2.0
//
// `endpoint hashkv` with several endpoints. While clients write, each member has another latest revision
// when it is asked, so etcdctl prints different hashes for a healthy cluster. This compares one revision.

import { GrpcCode } from "../../../api/rpc-errors.ts";
import type { Call } from "../../../cli/command.ts";
import { commandDeadline, durationMs, printAnswer, withClient } from "../../../cli/connect.ts";
import type { EndpointSession } from "../../../cli/ctl/endpoints.ts";
import { CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { type Client, RpcError } from "../../../client/index.ts";
import {
  differ,
  isSameRange,
  type MemberAccess,
  type Reading,
  readHashes,
} from "../../../doctor/facts/index.ts";

/** A write or a compaction between two requests spoils an attempt, and each reads the whole stores. */
const ATTEMPTS_MAX = 3;

interface Attempt {
  readonly readings: readonly Reading[];
  /** By endpoint. */
  readonly failures: ReadonlyMap<string, RpcError>;
}

/** Prints the hashes, and fails unless they show that all members have the same data. */
export async function compareHashes(call: Call, session: EndpointSession): Promise<number> {
  const { readings, failures } = await withClients(session, (clients) => readAll(call, clients));
  for (const [endpoint, { message }] of failures)
    call.terminal.error(`Failed to get the hash of endpoint ${endpoint} (${message})\n`);
  const found = readings.flatMap(({ name, hash }) =>
    hash ? { endpoint: name, hashKv: hash } : [],
  );
  printAnswer(call.terminal, session.format, session.printer.endpointHashKv, found);
  const difference = differenceIn(readings);
  if (difference !== undefined) {
    const text = `${difference}; run etcdx doctor --scan, which names the member to replace`;
    throw new CommandFailure(ExitCode.error, text);
  }
  const failure = [...failures.values()].at(-1);
  if (failure !== undefined)
    throw new CommandFailure(ExitCode.error, failure.message, { cause: failure });
  if (new Set(found.map(({ hashKv }) => hashKv.hash)).size > 1) {
    call.reporter.reportIncomplete(
      haveSameRange(readings)
        ? "the hashes were not compared, since releases of etcd hash a compacted history differently; compare the members of each release with --endpoints"
        : "the hashes were not compared, since the members are at different compactions; repeat the command when all have caught up",
    );
  }
  return ExitCode.success;
}

function differenceIn(readings: readonly Reading[]): string | undefined {
  for (const one of readings) {
    const other = readings.find((each) => differ(one, each));
    if (other !== undefined)
      return `the members at ${one.name} and ${other.name} have different data`;
  }
  return undefined;
}

function haveSameRange(readings: readonly Reading[]): boolean {
  const hashed = readings.filter(({ hash }) => hash !== undefined);
  return hashed.every((one) => hashed.every((other) => isSameRange(one, other)));
}

async function readAll(call: Call, clients: ReadonlyMap<string, Client>): Promise<Attempt> {
  const given = call.values.counter("rev");
  for (let count = 1; ; count++) {
    const attempt = await readOnce(call, clients, (current) => {
      // etcd 3.5 rejects the number of a revision that it has just compacted to, but accepts 0.
      const isAtRest = count === 1 && new Set(current).size === 1;
      return given || (isAtRest ? 0 : Math.min(...current));
    });
    const isCompacted = attempt.failures.values().some(({ code }) => code === GrpcCode.outOfRange);
    const isSpoiled = (isCompacted && given === 0) || !haveSameRange(attempt.readings);
    if (!isSpoiled || count === ATTEMPTS_MAX) return attempt;
  }
}

async function readOnce(
  { values }: Call,
  clients: ReadonlyMap<string, Client>,
  chooseRevision: (current: readonly number[]) => number,
): Promise<Attempt> {
  const failures = new Map<string, RpcError>();
  const members = [...clients].map(
    ([name, client]): MemberAccess => ({
      name,
      call: async (method, request) => {
        // A member that is down must cost one timeout, and not one for each request.
        const earlier = failures.get(name);
        if (earlier !== undefined) throw earlier;
        try {
          const options = { deadlineMs: commandDeadline(values), repeatable: true };
          return await client.call(method, request, options);
        } catch (error) {
          if (error instanceof RpcError) failures.set(name, error);
          throw error;
        }
      },
    }),
  );
  const limits = { bytesMax: Infinity, waitMs: durationMs(values, "command-timeout") };
  const { readings, problems } = await readHashes(members, limits, chooseRevision);
  if (problems.size > 0 && failures.size === 0) throw new Error([...problems].join("; "));
  return { readings, failures };
}

/** Runs `work` with one client for each endpoint. */
function withClients<T>(
  { options, endpoints }: EndpointSession,
  work: (clients: ReadonlyMap<string, Client>) => Promise<T>,
): Promise<T> {
  const clients = new Map<string, Client>();
  const connect = ([endpoint, ...rest]: readonly string[]): Promise<T> =>
    endpoint === undefined
      ? work(clients)
      : withClient({ ...options, endpoints: [endpoint] }, (client) => {
          clients.set(endpoint, client);
          return connect(rest);
        });
  return connect(endpoints);
}
