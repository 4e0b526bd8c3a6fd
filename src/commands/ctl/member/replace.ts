// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import {
  ClusterService,
  LeaseService,
  MaintenanceService,
  type Member,
} from "../../../api/gen/etcdserverpb.ts";
import { type Call, command } from "../../../cli/command.ts";
import { durationMs, openSession, withClient } from "../../../cli/connect.ts";
import { checkedUrls, givenUrls } from "../../../cli/ctl/member-arguments.ts";
import { memberIdOf, memberWord } from "../../../cli/ctl/named-member.ts";
import { startCommand, startSettings } from "../../../cli/ctl/start-command.ts";
import { badArguments, CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { durationFlag, textFlag } from "../../../cli/flags/flag.ts";
import { isInteractive } from "../../../cli/terminal/interactive.ts";
import type { Terminal } from "../../../cli/terminal/terminal.ts";
import type { CallOptions } from "../../../client/index.ts";
import { Client, type ClientOptions } from "../../../client/index.ts";
import { nextStep, refusalOf, type Situation, type Step } from "./replace-steps.ts";

const WEEK_SECONDS = 7 * 24 * 3600;

const HOUR = 3_600_000_000_000n;

export const memberReplace = command({
  words: ["member", "replace"],
  isOwn: true,
  summary: "Replaces a member with a new one, step by step",
  examples: ["member replace n2 n4 --peer-urls=http://10.0.0.4:2380"],
  synopsis: "replace <member> <name>",
  args: {
    member: { name: "member", required: true, description: "name or ID of the old member" },
    name: { name: "name", required: true, description: "name of the new member" },
  },
  flags: {
    "peer-urls": textFlag("peer URLs of the new member, comma-separated"),
    wait: durationFlag("timeout for the new member to start and catch up", HOUR),
  },
  run,
});

const PAUSE_MS = 500;

/** Time limit for a response of a member. */
const ALIVE_MS_MAX = 3000;

/** Temporary problems: members that just started, a learner that lags, an election. */
const PASSING =
  /unhealthy cluster|not enough started|in sync with leader|leader changed|no leader|timed out|deadline exceeded|server stopped/;

/** Checks the members before each step, so that another run continues where the first one ended. */
async function run(call: Call): Promise<number> {
  const { values, terminal } = call;
  const [word, name, ...more] = call.positional;
  if (word === undefined || name === undefined || more.length > 0) {
    const text = "member replace command needs 2 arguments: member ID and new member name";
    throw badArguments(text);
  }
  const member = memberWord(call, word);
  const list = givenUrls(call);
  const urls = checkedUrls(list);
  const waitMs = durationMs(values, "wait");
  const callMs = durationMs(values, "command-timeout");
  const session = await openSession(call);
  if (session.format !== "simple") {
    const text = `${session.format} not supported as output format`;
    throw new CommandFailure(ExitCode.badFeature, text);
  }
  const { options } = session;
  const id = await withClient(options, (client) => memberIdOf(client, member, Date.now() + callMs));
  const parts = { id, name, urls, list, options, callMs, waitMs, terminal };
  const isNamed = id !== member.id;
  await new Replacement({ ...parts, isNamed, isPerson: isInteractive(call) }).run();
  return ExitCode.success;
}

interface ReplacementOptions {
  /** The member to remove. */
  readonly id: bigint;
  /** Whether it was given by its name, which the new member may have too. */
  readonly isNamed: boolean;
  readonly isPerson: boolean;
  readonly name: string;
  readonly urls: readonly string[];
  /** The URLs as given. */
  readonly list: string;
  readonly options: ClientOptions;
  readonly callMs: number;
  readonly waitMs: number;
  readonly terminal: Terminal;
}

class Replacement {
  readonly #parts: ReplacementOptions;
  #options: ClientOptions;
  /** The step that was printed last. */
  #told: Step["kind"] | undefined;

  constructor(parts: ReplacementOptions) {
    this.#parts = parts;
    this.#options = parts.options;
  }

  async run(): Promise<void> {
    const { id, isNamed, name, urls, waitMs } = this.#parts;
    const members = await this.#members();
    const alive = await this.#alive(members);
    const wasRemoved = !members.some(({ ID }) => ID === id) && (await this.#isRemovalNoted());
    const situation: Situation = { id, isNamed, name, urls, alive, wasRemoved };
    const refusal = refusalOf(members, situation);
    if (refusal !== undefined) throw new CommandFailure(ExitCode.error, refusal);
    this.#turnToOthers(members);
    const deadlineMs = Date.now() + waitMs;
    while (!(await this.#advance(situation, deadlineMs))) {}
    await this.#client((client, callMs) => dropNote(client, id, { deadlineMs: callMs }));
  }

  /** Takes the next step, or waits where it has to be retried; returns whether it was the last. */
  async #advance(situation: Situation, deadlineMs: number): Promise<boolean> {
    try {
      const members = await this.#members();
      const step = nextStep(members, situation);
      this.#tell(step, members);
      await this.#client((client, callMs) => this.#take(client, step, { deadlineMs: callMs }));
      return step.kind === "done";
    } catch (error) {
      if (!(error instanceof CommandFailure)) throw error;
      if (!PASSING.test(error.message) || Date.now() >= deadlineMs) {
        const { id, isNamed } = this.#parts;
        const old = isNamed ? `, with ${id.toString(16)} as the old member` : "";
        const text = `${error.message}; nothing is lost: run the same command again to continue${old}`;
        throw new CommandFailure(error.exitCode, text, { cause: error });
      }
      await delay(PAUSE_MS);
      return false;
    }
  }

  /** The removed member may stop without an answer. */
  #turnToOthers(members: readonly Member[]): void {
    const others = members.filter(({ ID, isLearner }) => ID !== this.#parts.id && !isLearner);
    const endpoints = others.flatMap(({ clientURLs }) => clientURLs);
    if (endpoints.length > 0) this.#options = { ...this.#options, endpoints };
  }

  #client<T>(use: (client: Client, deadlineMs: number) => Promise<T>): Promise<T> {
    return withClient(this.#options, (client) => use(client, Date.now() + this.#parts.callMs));
  }

  async #members(): Promise<readonly Member[]> {
    const request = { linearizable: true };
    const answer = await this.#client((client, deadlineMs) =>
      client.call(ClusterService.memberList, request, { deadlineMs, repeatable: true }),
    );
    return answer.members;
  }

  #isRemovalNoted(): Promise<boolean> {
    return this.#client((client, deadlineMs) =>
      isRemovalNoted(client, this.#parts.id, { deadlineMs }),
    );
  }

  /** The members that respond. */
  async #alive(members: readonly Member[]): Promise<ReadonlySet<bigint>> {
    const alive = new Set<bigint>();
    const ask = async ({ ID, clientURLs }: Member): Promise<void> => {
      if (clientURLs.length === 0) return;
      const client = new Client({ ...this.#parts.options, endpoints: clientURLs });
      const options = { deadlineMs: Date.now() + ALIVE_MS_MAX };
      const status = client.call(MaintenanceService.status, {}, options);
      await status.then(() => alive.add(ID)).catch(() => {});
      client.close();
    };
    await Promise.all(members.map(ask));
    return alive;
  }

  async #take(client: Client, step: Step, options: { deadlineMs: number }): Promise<void> {
    const { urls } = this.#parts;
    if (step.kind === "remove") {
      await noteRemoval(client, step.id, options);
      await client.call(ClusterService.memberRemove, { ID: step.id }, options);
    } else if (step.kind === "promote") {
      await client.call(ClusterService.memberPromote, { ID: step.id }, options);
    } else if (step.kind === "add") {
      const request = { peerURLs: [...urls], isLearner: true };
      const { member, members } = await client.call(ClusterService.memberAdd, request, options);
      this.#tellStart(member, members);
    }
  }

  #tellStart(member: Member | undefined, members: readonly Member[]): void {
    const { name, list, terminal, isPerson } = this.#parts;
    const added = { name, urls: list, member, members };
    terminal.out(
      isPerson
        ? `Now start the new member, with an empty data directory:\n\n${startCommand(added)}\n`
        : "Now start the new member with an empty data directory and these variables:\n" +
            `${startSettings(added)}\n`,
    );
  }

  #tell(step: Step, members: readonly Member[]): void {
    if (step.kind === this.#told) return;
    const { terminal, id } = this.#parts;
    const old = id.toString(16);
    const texts: Readonly<Record<Step["kind"], string>> = {
      add: "Adding the new member as a non-voting learner",
      promote: "Waiting for the new member to catch up before promoting it",
      remove: `Removing member ${old}`,
      done: `Member ${old} has been replaced`,
    };
    terminal.out(`${texts[step.kind]}\n`);
    // An earlier run added the new member, but nobody has started it yet.
    const added = members.find((member) => step.kind === "promote" && member.ID === step.id);
    if (this.#told === undefined && added?.name === "") this.#tellStart(added, members);
    this.#told = step.kind;
  }
}

// etcd tells nobody whether an unknown member ID was removed or mistyped. So that an interrupted
// replacement can go on, from any machine, a lease without keys remembers the removed member.

/** Not vital: a cluster with an alarm grants no leases, but must get rid of the member. */
async function noteRemoval(client: Client, id: bigint, options: CallOptions): Promise<void> {
  const request = { ID: leaseOf(id), TTL: WEEK_SECONDS };
  await client.call(LeaseService.leaseGrant, request, options).catch(() => {});
}

async function isRemovalNoted(client: Client, id: bigint, options: CallOptions): Promise<boolean> {
  const request = { ID: leaseOf(id) };
  const { TTL } = await client.call(LeaseService.leaseTimeToLive, request, {
    ...options,
    repeatable: true,
  });
  return TTL > 0;
}

/** Without this the lease ends by itself. */
async function dropNote(client: Client, id: bigint, options: CallOptions): Promise<void> {
  await client.call(LeaseService.leaseRevoke, { ID: leaseOf(id) }, options).catch(() => {});
}

/** Lease IDs are positive and have 63 bits. */
function leaseOf(id: bigint): bigint {
  return BigInt.asUintN(63, id);
}
