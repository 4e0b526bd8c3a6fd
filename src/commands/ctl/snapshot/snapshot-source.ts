// SPDX-License-Identifier: Apache-2.0

import { MaintenanceService } from "../../../api/gen/etcdserverpb.ts";
import { GrpcCode } from "../../../api/rpc-errors.ts";
import { CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { failureAdvice } from "../../../client/failure-text.ts";
import { Client, type ClientOptions, RpcError, STALL_CHECK } from "../../../client/index.ts";

const WAIT_MS = 2000;

interface Answer {
  readonly endpoint: string;
  readonly index: number;
  readonly isLeader: boolean;
  readonly isStalled: boolean;
}

/**
 * The options for the one member that work such as a snapshot disturbs least: a follower that has
 * applied as much as the others, else the leader. A stalled member is the last choice.
 * @throws {CommandFailure} if none answers
 */
export async function pickSnapshotSource(options: ClientOptions): Promise<ClientOptions> {
  // Members that do not answer are no news as long as one does.
  const problems: string[] = [];
  const leaderless: string[] = [];
  const ask = async (endpoint: string): Promise<Answer[]> => {
    const client = new Client({ ...options, endpoints: [endpoint] });
    try {
      const limits = { deadlineMs: Date.now() + WAIT_MS, failsFast: true };
      const status = await client.call(MaintenanceService.status, {}, limits);
      const { leader, header, raftAppliedIndex: index, isLearner } = status;
      if (leader === 0n) leaderless.push(endpoint);
      if (leader === 0n || isLearner) return [];
      // A member reports a stall only after some seconds. Listing the alarms needs its WAL now.
      const isStalled =
        (await client.call(STALL_CHECK, {}, limits).catch(() => false)) ||
        (await client.call(MaintenanceService.alarm, {}, limits).then(() => false, isTimeout));
      return [{ endpoint, index, isStalled, isLeader: leader === header?.memberId }];
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      problems.push(`${endpoint}: ${failureAdvice(error)}`);
      return [];
    } finally {
      client.close();
    }
  };
  const all = (await Promise.all(options.endpoints.map(ask))).flat();
  // Without a quorum that can write, every member seems stalled, and the newest state matters most.
  const answers = all.every(({ isStalled }) => isStalled)
    ? all.filter(({ index }) => all.every((other) => other.index <= index))
    : all.filter(({ isStalled }) => !isStalled);
  const most = Math.max(...answers.map(({ index }) => index));
  const followers = answers.filter(({ isLeader, index }) => !isLeader && most - index <= LAG_MAX);
  const chosen = followers[0] ?? answers.find(({ isLeader }) => isLeader) ?? answers[0];
  if (chosen !== undefined) return { ...options, endpoints: [chosen.endpoint] };
  const reasons = problems.length === 0 ? "no member knows a leader" : problems.join("; ");
  const hint = leaderless[0]
    ? `; to save what a member without a leader has, use only --endpoints=${leaderless[0]}, with --allow-stale`
    : "";
  throw new CommandFailure(
    ExitCode.interrupted,
    `no member can save a snapshot: ${reasons}${hint}`,
  );
}

const isTimeout = (error: unknown): boolean =>
  error instanceof RpcError &&
  (error.code === GrpcCode.deadlineExceeded || error.code === GrpcCode.unavailable);

/** Entries that a healthy follower may be behind. */
const LAG_MAX = 1000;
