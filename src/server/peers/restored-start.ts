// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { type Random, randomId } from "../../base/contracts/random.ts";
import { pause, type Timers } from "../../base/contracts/timers.ts";
import type { Member } from "../../core/membership/index.ts";
import {
  type History,
  offerOf,
  type RestoredData,
  type RestoredPeer,
  type RestoreStep,
  restoreStep,
} from "../../core/startup/index.ts";
import { decodeRestoreOffer, encodeRestored } from "../../member/index.ts";
import type { UnstartedMember } from "../bootstrap/index.ts";
import { CLUSTER_ID_HEADER, hexId, parseHexId } from "./headers.ts";
import { RESTORE_HEADER } from "./member-routes.ts";
import type { PeerClient } from "./peer-request.ts";
import { PAUSE_MS, REPEAT_LOG_MS, TIMEOUT_MS_MAX, TIMEOUT_MS_MIN } from "./rejoining.ts";
import { decodeMembers } from "./remote-cluster.ts";
import { StartupState } from "./startup-state.ts";

const CALLER = "peers/restored-start.ts";
/** In a request, the ID of the member that asks. */
const QUERY_KEY = "restored";

export interface RestoredStartDependencies {
  readonly client: PeerClient;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** Called with what the member is waiting for, whenever that changes. */
  readonly waiting: (reason: string) => void;
  /** Durable when it returns. */
  readonly record: (data: RestoredData) => void;
}

/** Carries out `restoreStep` until the restored members have agreed on their history. */
export class RestoredStart {
  readonly #dependencies: RestoredStartDependencies;
  readonly #ownId: bigint;
  readonly #others: readonly Member[];
  /** The members that have asked this one since its last survey began. */
  readonly #callers = new Set<bigint>();
  #data: RestoredData;
  #logged = { reason: "", atMs: 0 };

  /** @param isAlone whether the member continues without the others, with `--force-new-cluster` */
  constructor(member: UnstartedMember, isAlone: boolean, dependencies: RestoredStartDependencies) {
    this.#dependencies = dependencies;
    this.#ownId = member.id;
    this.#others = isAlone ? [] : member.members.filter(({ id }) => id !== member.id);
    this.#data = member.data;
  }

  /** The response to a request at the peer port; undefined if it has to wait for the start. */
  respond(target: string) {
    const response = new StartupState().respond(target);
    if (response === undefined) return undefined;
    const caller = parseHexId(new URLSearchParams(target.split("?")[1]).get(QUERY_KEY) ?? "");
    for (const { id } of this.#others) if (id === caller) this.#callers.add(id);
    const offer = encodeRestored(offerOf(this.#data, this.#dependencies.clock.unixMs()));
    return { ...response, headers: { ...response.headers, [RESTORE_HEADER]: offer } };
  }

  /** Waits for as long as a quorum is missing, as any member does. */
  async agree(): Promise<History> {
    const { clock, timers, random, logger, record } = this.#dependencies;
    for (let timeoutMs = TIMEOUT_MS_MIN; ;) {
      const peers = await this.#survey(timeoutMs);
      const step = restoreStep({
        ownId: this.#ownId,
        own: this.#data,
        memberCount: this.#others.length + 1,
        peers,
        unixMs: clock.unixMs(),
        randomId: randomId(random),
      });
      if (step.kind === "begin") {
        const { clusterId, revision } = step.history;
        const fields = { "cluster-id": hexId(clusterId), revision };
        logger.log("info", CALLER, "the restored members have agreed on a new history", fields);
        return step.history;
      }
      if (step.kind === "choose") {
        this.#data = { ...this.#data, chosen: step.history };
        record(this.#data);
        continue;
      }
      this.#report(step);
      timeoutMs = Math.min(2 * timeoutMs, TIMEOUT_MS_MAX);
      await pause(timers, PAUSE_MS);
    }
  }

  /**
   * A member that has started during the survey may have seen this one waiting, and may choose. So it is
   * asked again, once, before this one chooses too.
   */
  async #survey(timeoutMs: number): Promise<RestoredPeer[]> {
    this.#callers.clear();
    const askAll = async (members: readonly Member[]): Promise<RestoredPeer[]> =>
      (await Promise.all(members.map((member) => this.#ask(member, timeoutMs)))).flat();
    const peers = await askAll(this.#others);
    const late = this.#others.filter(
      ({ id }) => this.#callers.has(id) && !peers.some((peer) => peer.id === id),
    );
    return late.length === 0 ? peers : [...peers, ...(await askAll(late))];
  }

  async #ask({ id, name, peerUrls }: Member, timeoutMs: number): Promise<RestoredPeer[]> {
    const path = `/members?${QUERY_KEY}=${hexId(this.#ownId)}`;
    for (const url of peerUrls) {
      try {
        const request = { url, path, method: "GET", timeoutMs } as const;
        const { status, headers, body } = await this.#dependencies.client.ask(request);
        const offer = decodeRestoreOffer(headers[RESTORE_HEADER.toLowerCase()]?.toString());
        const clusterId = parseHexId(headers[CLUSTER_ID_HEADER.toLowerCase()]?.toString());
        const isRunning = status === 200 && clusterId !== undefined;
        const running = isRunning ? { clusterId, members: decodeMembers(`${body}`) } : undefined;
        if (offer !== undefined || isRunning) return [{ id, name, offer, running }];
      } catch {
        // No response is no evidence; the peer may have another URL.
      }
    }
    return [];
  }

  #report({ reason, isUsual }: Extract<RestoreStep, { kind: "wait" }>): void {
    const { clock, logger, waiting } = this.#dependencies;
    const atMs = clock.monotonicMs();
    if (reason === this.#logged.reason && atMs - this.#logged.atMs < REPEAT_LOG_MS) return;
    // The members seldom start at the same moment, so the first wait is no warning.
    const level = isUsual && reason !== this.#logged.reason ? "info" : "warn";
    this.#logged = { reason, atMs };
    waiting(reason);
    logger.log(level, CALLER, "waiting for the other restored members", { step: reason });
  }
}
