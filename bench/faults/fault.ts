// SPDX-License-Identifier: Apache-2.0

import type { ClusterMember, TestCluster } from "../../test/support/harness/cluster.ts";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import type { ServerProcess } from "../../test/support/harness/server-process.ts";

/** The position of the faulty member. If that is to be a follower, the next member leads. */
export const FAULTY = 0;

/** `unsettled`: the leader changed before the fault, so the trial shows nothing. */
export interface Unmeasured {
  readonly kind: "skipped" | "failed" | "unsettled";
  readonly reason: string;
}

export interface TrialSetup {
  readonly server: ServerCommand;
  readonly directory: string;
  /** Where the ends of the members' logs are saved. */
  readonly logFile: string;
  /** Resolves when the clusters of all concurrent trials have started. */
  ready(): Promise<unknown>;
}

export interface FaultContext {
  readonly server: ServerCommand;
  /** Empty, and removed afterwards. Its name is unique on this machine. */
  readonly directory: string;
  /** Runs after the members have been killed. */
  readonly cleanup: AsyncDisposableStack;
}

/** A fault whose devices exist. It changes how the members start, and is then applied once. */
export interface PreparedFault {
  readonly argsOf?: (at: number) => readonly string[];
  readonly beforeStart?: (members: readonly ClusterMember[]) => void | Promise<void>;
  readonly beforeLoad?: (cluster: TestCluster) => Promise<void>;
  /**
   * Applies the fault for `ms`, and returns the evidence that it took effect; throws without any.
   * `undo` runs when the trial ends for any reason, before the members are killed.
   */
  apply(cluster: TestCluster, ms: number, undo: AsyncDisposableStack): Promise<string>;
}

export interface Fault {
  readonly name: string;
  readonly text: string;
  /** One row for each. With `cluster`, no member is singled out, and all count as healthy. */
  readonly targets: readonly ("leader" | "follower" | "cluster")[];
  /** The fault competes for CPU time or depends on it, so no other cluster may run meanwhile. */
  readonly runsAlone?: boolean;
  /** Throws if this machine cannot produce the fault. */
  prepare(context: FaultContext): PreparedFault | Promise<PreparedFault>;
}

export const EITHER_ROLE = ["leader", "follower"] as const;

export function faultyProcess(cluster: TestCluster): ServerProcess {
  const { process } = cluster.member(FAULTY);
  if (process === undefined) throw new Error("the member is not running");
  return process;
}

/** Starts the member through `wrapper`, a program that replaces itself with its arguments. */
export function wrapCommand(member: ClusterMember, ...wrapper: readonly string[]): void {
  member.command = { ...member.command, words: [...wrapper, ...member.command.words] };
}

/** Returns `text`, which describes what was observed, if it shows that the fault took effect. */
export function evidence(tookEffect: boolean, text: string): string {
  if (!tookEffect) throw new Error(`the fault had no effect: ${text}`);
  return text;
}
