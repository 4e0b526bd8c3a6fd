// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { type Random, randomId } from "../../base/contracts/random.ts";
import { pause, type Timers } from "../../base/contracts/timers.ts";
import { errorText } from "../../base/error-text.ts";
import { invariant } from "../../base/invariant.ts";
import { sha1 } from "../../base/sha1.ts";
import { futureVoterId, type MemberChange } from "../../core/membership/index.ts";
import {
  createMessage,
  EntryType,
  encodeConfChange,
  encoded,
  encodeMessage,
  MessageType,
} from "../../core/raft/index.ts";
import { confChangeOf } from "../../core/replica/index.ts";
import {
  isReplaced,
  joinMistake,
  type LocalData,
  type PeerReport,
  REJOIN_INTERVAL_SECONDS,
  type StartupStep,
  startupStep,
} from "../../core/startup/index.ts";
import { createHostLookup } from "../../platform/host-lookup.ts";
import type { FoundingOptions, LocalDisk, Rejoining, StartPlan } from "../bootstrap/index.ts";
import type { ServerConfig } from "../config/index.ts";
import {
  BootstrapError,
  checkedInitialCluster,
  discovered,
  joinProblem,
  loggedLookup,
  memberAt,
  namedMembers,
} from "./bootstrap-mode.ts";
import { hexId, postHeaders } from "./headers.ts";
import { tokenDigest } from "./member-routes.ts";
import type { PeerClient } from "./peer-request.ts";
import { surveyPeers } from "./peer-survey.ts";
import { fetchCluster } from "./remote-cluster.ts";
import { StartupState } from "./startup-state.ts";

const CALLER = "peers/rejoining.ts";
/** The time limit for a response doubles while the member waits, for slow networks and DNS. */
export const TIMEOUT_MS_MIN = 1000;
export const TIMEOUT_MS_MAX = 8000;
export const PAUSE_MS = 250;
/** An unchanged reason for waiting is logged again after this time. */
export const REPEAT_LOG_MS = 60_000;
/** The members of a new cluster seldom start at the same moment, so a wait this short is no warning. */
const FIRST_START_MS = 10_000;

export interface RejoiningDependencies {
  readonly client: PeerClient;
  readonly config: ServerConfig;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** Called with what the member is waiting for, whenever that changes. */
  readonly waiting: (reason: string) => void;
}

interface Prepared {
  readonly config: ServerConfig;
  readonly founding?: FoundingOptions;
  /** Why this member cannot bootstrap. */
  readonly problem?: unknown;
}

type Change = Extract<StartupStep, { kind: "remove" | "add" }>;

/**
 * Carries out `startupStep` until the member can start. It proposes membership changes as a follower
 * forwards proposals, which etcd and every release accept with a peer certificate alone.
 */
export class PeerRejoining implements Rejoining {
  readonly state = new StartupState();
  readonly #dependencies: RejoiningDependencies;
  #timeoutMs = TIMEOUT_MS_MIN;
  /** Whether the ID that this process has removed had ever run. If not, this is a late first start. */
  #removedId: "none" | "started" | "unstarted" = "none";
  #waitsSinceMs: number | undefined;
  #logged = { text: "", atMs: 0, isUsual: false };

  constructor(dependencies: RejoiningDependencies) {
    this.#dependencies = dependencies;
  }

  async plan(disk: LocalDisk): Promise<StartPlan> {
    const { clock, timers } = this.#dependencies;
    const first = await disk.inspect();
    const isNew = first.state === "empty" && first.marker === undefined;
    const mayBootstrap = isNew && this.#dependencies.config.initialClusterState !== "existing";
    const { config, founding, problem } = await this.#prepare(mayBootstrap);
    for (let local = first; ; local = await disk.inspect()) {
      this.state.isEmpty = local.state === "empty" && !local.marker && !local.hasBackups;
      const peers = await this.#survey(config, local);
      const isAlone = peers.every(({ kind }) => kind !== "member");
      if (problem !== undefined && isAlone) throw problem;
      const unixSeconds = Math.floor(clock.unixMs() / 1000);
      const view = { local, peers, learnersMax: config.maxLearners, unixSeconds };
      const step = await this.#checked(startupStep({ ...view, initial: this.state.initial }));
      if (step.kind === "wait") {
        // SRV records can change while the member waits; flags cannot.
        const isFixed = !mayBootstrap && config.discovery?.kind !== "dns";
        const mistake = isFixed ? joinMistake(view) : undefined;
        if (mistake !== undefined) throw new BootstrapError(mistake);
        this.#timeoutMs = Math.min(2 * this.#timeoutMs, TIMEOUT_MS_MAX);
        const isListed = peers.some((peer) => peer.kind === "member" && peer.own !== undefined);
        const mayHaveLostNothing = local.state === "intact" || (isNew && !isListed);
        this.#report(step.reason, mayHaveLostNothing, mayBootstrap && isAlone);
      } else {
        this.state.isEmpty = false;
        if ("voters" in step) disk.prepareChange(step.clusterId);
        if (step.kind === "remove" || step.kind === "add") await this.#propose(step);
        else {
          this.#dependencies.waiting(quorumReason(local, peers));
          return planOf(step, founding, !isNew || this.#removedId === "started");
        }
      }
      await pause(timers, PAUSE_MS);
    }
  }

  /** After this member's removal: whether it was replaced, so that a restart would rejoin. */
  async isReplaced(local: LocalData): Promise<boolean> {
    return isReplaced({ local, peers: await this.#survey(this.#dependencies.config, local) });
  }

  /** Runs discovery once. Flags that cannot create a cluster may still be enough to rejoin one. */
  async #prepare(mayBootstrap: boolean): Promise<Prepared> {
    const { config: given, logger, random } = this.#dependencies;
    if (!mayBootstrap) return { config: given };
    try {
      const config = { ...(await discovered(given, logger)), discovery: undefined };
      await checkedInitialCluster(config, loggedLookup(logger));
      const { name, initialClusterToken: token } = config;
      const members = await namedMembers(config, logger);
      this.state.expect(members, name, token, randomId(random));
      return { config, founding: { members, name, token } };
    } catch (problem) {
      return { config: given, problem };
    }
  }

  async #survey(config: ServerConfig, local: LocalData): Promise<PeerReport[]> {
    const { client, logger } = this.#dependencies;
    const named = await namedMembers(config, logger).catch((error: unknown) => {
      // A member with its data needs neither DNS nor valid bootstrap flags.
      if (local.state !== "intact") throw error;
      logger.log("warn", CALLER, "failed to find the other members", { error: errorText(error) });
      return [];
    });
    // The next survey is the retry.
    const addressOf = createHostLookup({ repeatsMax: 0 });
    const others = named.filter(({ name }) => name !== config.name);
    const known = new Set(named.flatMap(({ peerUrls }) => peerUrls));
    const unnamed = (local.storedVoters ?? [])
      .filter(({ peerUrls }) => !peerUrls.some((url) => known.has(url)))
      .map(({ peerUrls }) => ({ name: undefined, peerUrls }));
    return surveyPeers(
      [...others, ...unnamed].map(({ name, peerUrls }) => ({ name, urls: peerUrls })),
      {
        client,
        local,
        timeoutMs: this.#timeoutMs,
        // Discovery may replace the token, but each member reports the one of its flags.
        token: tokenDigest(this.#dependencies.config),
        query: this.state.query,
        isEmptyPeer: (state) => this.state.receive(state),
        ownIn: (members) => memberAt(config.advertisePeerUrls, members, addressOf),
      },
    );
  }

  /** Converts a step into waiting if the old member still runs, or this release cannot join. */
  async #checked(step: StartupStep): Promise<StartupStep> {
    if (step.kind !== "remove" && step.kind !== "join") return step;
    const { client } = this.#dependencies;
    const urls = this.#peerUrls;
    // This process responds with 503 until it runs.
    const isTaken =
      step.kind === "remove" &&
      (await fetchCluster(client, urls, this.#timeoutMs, () => {})) !== undefined;
    const reason = isTaken
      ? `a member already runs at ${urls}: give this one a name and URLs of its own`
      : await joinProblem(client, step.voters);
    return reason === undefined ? step : { kind: "wait", reason };
  }

  #report(text: string, mayHaveLostNothing = false, mayBootstrap = false): void {
    const { clock, logger, waiting } = this.#dependencies;
    const atMs = clock.monotonicMs();
    this.#waitsSinceMs ??= atMs;
    const isUsual = mayBootstrap && atMs - this.#waitsSinceMs < FIRST_START_MS;
    const logged = this.#logged;
    const isRepeated = text === logged.text && isUsual === logged.isUsual;
    if (isRepeated && atMs - logged.atMs < REPEAT_LOG_MS) return;
    this.#logged = { text, atMs, isUsual };
    waiting(text);
    const message = mayHaveLostNothing
      ? "waiting to bootstrap or rejoin a cluster"
      : "this member has lost its data, and joins again";
    logger.log(isUsual ? "info" : "warn", CALLER, message, { step: text });
  }

  /** Any voter forwards the proposal to the leader. All members reject a change that is made twice. */
  async #propose(step: Change): Promise<void> {
    const { client, clock } = this.#dependencies;
    const peerUrls = this.#peerUrls;
    if (step.kind === "remove") this.#removedId = step.hasStarted ? "started" : "unstarted";
    // The time in the ID limits how often a member rejoins; a late first start does not count.
    const earlier = this.#removedId === "unstarted" ? REJOIN_INTERVAL_SECONDS : 0;
    // Also the sender, which must not be a removed ID.
    const id = futureVoterId(peerUrls, Math.floor(clock.unixMs() / 1000) - earlier, sha1);
    const member = { id, peerUrls, name: "", clientUrls: [] };
    const change: MemberChange =
      step.kind === "remove"
        ? { kind: "remove", id: step.id }
        : { kind: "add", member: { ...member, isLearner: step.isLearner } };
    const text =
      step.kind === "remove" ? `removing the old ID ${hexId(step.id)}` : "adding a new ID";
    this.#report(text);
    const headers = postHeaders({ memberId: id, clusterId: step.clusterId, peerUrls: [] });
    const confChange = confChangeOf(BigInt(Math.floor(clock.unixMs())), change);
    const data = encoded(encodeConfChange, confChange).slice();
    const entries = [{ type: EntryType.confChange, term: 0, index: 0, data }];
    // A voter that has lost the leader accepts the message and drops it, so the first one varies.
    const first = this.#dependencies.random.intBelow(step.voters.length);
    for (const voter of [...step.voters.slice(first), ...step.voters.slice(0, first)]) {
      const message = createMessage({ type: MessageType.MsgProp, to: voter.id, from: id, entries });
      const body = encoded(encodeMessage, message).slice();
      for (const url of voter.peerUrls) {
        const request = { url, path: "/raft", method: "POST", headers, body } as const;
        const response = await client
          .ask({ ...request, timeoutMs: this.#timeoutMs })
          .catch(() => {});
        if (response?.status === 204) return;
      }
    }
  }

  get #peerUrls(): string[] {
    return this.#dependencies.config.advertisePeerUrls.map(({ text }) => text);
  }
}

function planOf(
  step: Extract<StartupStep, { kind: "resume" | "bootstrap" | "join" }>,
  founding: FoundingOptions | undefined,
  isRejoin: boolean,
): StartPlan {
  if (step.kind === "resume") return step;
  const { clusterId } = step;
  if (step.kind === "join") {
    const identity = { memberId: step.id, clusterId };
    return { kind: "join", joining: { identity, members: step.members }, isRejoin };
  }
  invariant(founding !== undefined, "only a member with an initial cluster bootstraps");
  return { kind: "bootstrap", founding: { ...founding, clusterId } };
}

/** What a member waits for once it runs. */
function quorumReason({ identity }: LocalData, peers: readonly PeerReport[]): string {
  const reason = "waiting for a quorum of members, and to catch up with the leader";
  const foreign = peers.filter(
    (peer) => peer.kind === "member" && peer.clusterId !== (identity ?? peer).clusterId,
  );
  if (foreign.length === 0) return reason;
  const names = foreign.map(({ name, urls }) => name ?? urls.join()).join(", ");
  return `${reason}; at startup, another cluster ran at ${names}`;
}
