// SPDX-License-Identifier: Apache-2.0

import { ActivityService, type TimesRequest, type TimesResponse } from "../../api/gen/etcdx.ts";
import type { Init } from "../../api/message-codec.ts";
import { GrpcCode } from "../../api/rpc-errors.ts";
import { localTime } from "../../base/local-time.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { Client, type ClientOptions, RpcError } from "../../client/index.ts";

/** A member that does not answer soon is left out. */
const WAIT_MS = 2000;
/** Members accept no more at once. */
const ASKED_MAX = 1000;

type Member = Pick<Client, "call">;

/**
 * The times at which revisions were written. An etcdx member knows only those since its start, and
 * etcd knows none, so each request goes to all members.
 */
export class RevisionTimes {
  #members: readonly Member[];
  #hasUpstream = false;

  constructor(members: readonly Member[]) {
    this.#members = members;
  }

  /** Runs work with the members behind the endpoints. */
  static async with<T>(
    options: ClientOptions,
    work: (times: RevisionTimes) => Promise<T>,
  ): Promise<T> {
    const clients = options.endpoints.map(
      (endpoint) => new Client({ ...options, endpoints: [endpoint] }),
    );
    try {
      return await work(new RevisionTimes(clients));
    } finally {
      for (const client of clients) client.close();
    }
  }

  /** Whether the members that respond are all etcdx. */
  async areOfEtcdx(): Promise<boolean> {
    const { answers } = await this.#ask({});
    return answers.length > 0 && !this.#hasUpstream;
  }

  /** The time of each revision in milliseconds since 1970; 0 if no member knows it. */
  async of(revisions: readonly number[]): Promise<number[]> {
    const times: number[] = [];
    for (let at = 0; at < revisions.length; at += ASKED_MAX) {
      const asked = revisions.slice(at, at + ASKED_MAX);
      const { answers } = await this.#ask({ revisions: asked });
      for (const place of asked.keys()) {
        const known = answers.flatMap(({ timesMs }) => timesMs[place] || []);
        times.push(known.length === 0 ? 0 : Math.min(...known));
      }
    }
    return times;
  }

  /**
   * The latest revision at a time in milliseconds since 1970. If every member that responds was behind
   * then, the time lies between `revision` and `latest`.
   * @throws {OperatingError} if no member knows it
   * @throws {RpcError} if none answers
   */
  async revisionsAt(unixMs: number, advice: string): Promise<{ revision: number; latest: number }> {
    const { answers, problem } = await this.#ask({ timesMs: [unixMs] });
    // A member that was behind applied each revision later than the others, so the highest revision
    // counts.
    const revision = Math.max(0, ...answers.flatMap(({ revisions }) => revisions));
    const bounds = answers.map(
      ({ latestRevisions, revisions }) => latestRevisions[0] ?? revisions[0] ?? 0,
    );
    if (revision > 0)
      return { revision, latest: Math.min(...bounds.filter((each) => each >= revision)) };
    if (answers.length > 0) {
      // Rounded up, so that it can be typed.
      const since = localTime(Math.min(...answers.map(({ sinceMs }) => sinceMs)) + 999);
      throw unknown(`the members know when revisions came only since ${since}`, advice);
    }
    if (problem === undefined || problem.code === GrpcCode.unimplemented) {
      throw unknown("Go etcd does not keep the times of revisions", advice);
    }
    throw problem;
  }

  /** Sends the request to all members. A member that does not respond gets no later requests. */
  async #ask(request: Init<TimesRequest>): Promise<Answers> {
    const answers: TimesResponse[] = [];
    let problem: RpcError | undefined;
    const ask = async (member: Member): Promise<Member[]> => {
      try {
        const options = { deadlineMs: Date.now() + WAIT_MS, failsFast: true };
        answers.push(await member.call(ActivityService.times, request, options));
        return [member];
      } catch (error) {
        if (!(error instanceof RpcError)) throw error;
        this.#hasUpstream ||= error.code === GrpcCode.unimplemented;
        if (problem === undefined || problem.code === GrpcCode.unimplemented) problem = error;
        return [];
      }
    };
    this.#members = (await Promise.all(this.#members.map(ask))).flat();
    return { answers, problem };
  }
}

interface Answers {
  readonly answers: readonly TimesResponse[];
  /**
   * The error of a member that did not respond. Any other error takes precedence over that of a
   * member which lacks the method.
   */
  readonly problem: RpcError | undefined;
}

function unknown(reason: string, advice: string): OperatingError {
  const text = `${reason}; use ${advice}`;
  return new OperatingError(text);
}
