// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import { FairQueue } from "../../base/fair-queue.ts";

/**
 * Maximum time for all long work in one event-loop iteration, in milliseconds. A write needs two or
 * three iterations, and waits that long in each of them.
 */
const TURN_MS = 1;
/** Number of long jobs that may start in one iteration; further ones wait. */
const BEGINNINGS_MAX = 4;
/** Time for the first slices of jobs in one iteration, in milliseconds; further jobs wait. */
const BEGINNINGS_MS = 10;
/** Number of long jobs in progress; no more start meanwhile, except a client's first. */
const UNDER_WAY_MAX = 1000;
/** Number of jobs that wait to start; further ones are rejected, except a client's first. */
export const WAITING_MAX = 10_000;

/** One job: does a little and returns whether it is done. A slice takes 1 ms at most. */
export type Step = () => boolean;

interface Job {
  readonly step: Step;
  readonly client: string;
  readonly failed: (() => void) | undefined;
}

/**
 * Runs long jobs in slices between the iterations, so that neither the loop nor shorter jobs wait for the
 * longest one. Clients are served round-robin, as are the jobs of each. Jobs of a single slice run
 * immediately while the iteration has time: responses that leave together cost half as much as those that leave in
 * several iterations. Only a few longer jobs start per iteration.
 */
export class Slices {
  readonly #clock: Clock;
  readonly #later: (turn: () => void) => void;
  readonly #report: ((error: unknown) => void) | undefined;
  readonly #underWay = new FairQueue<Job>();
  readonly #waiting = new FairQueue<Job>();
  #scheduled = false;
  /** The number of longer jobs started in this iteration. */
  #begun = 0;
  #beginningsMs = 0;

  /** `report` gets the error of a step, and rethrows it unless only that job has failed. */
  constructor(clock: Clock, later: (turn: () => void) => void, report?: (error: unknown) => void) {
    this.#report = report;
    this.#clock = clock;
    this.#later = later;
  }

  /**
   * Runs the first slice immediately, or in a later iteration if enough jobs have started in this one. False
   * if too many jobs wait already. `client` is the connection that the job is for. `failed` is called
   * if a step cannot read the store, which ends the job.
   */
  run(step: Step, client = "", failed?: () => void): boolean {
    const job = { step, client, failed };
    const hasRoom = this.#underWay.length < UNDER_WAY_MAX;
    if (hasRoom && this.#hasTime && this.#waiting.length === 0) {
      this.#begin(job);
      return true;
    }
    const waiting = this.#waiting.lengthOf(client);
    if (waiting + this.#underWay.lengthOf(client) === 0 && !hasRoom)
      this.#underWay.push(client, job);
    else if (waiting > 0 && this.#waiting.length >= WAITING_MAX) return false;
    else this.#waiting.push(client, job);
    this.#schedule();
    return true;
  }

  get #hasTime(): boolean {
    return this.#begun < BEGINNINGS_MAX && this.#beginningsMs < BEGINNINGS_MS;
  }

  /** Runs one slice of each job, or several if there is only one job. */
  #begin(job: Job): void {
    const beganMs = this.#clock.monotonicMs();
    const untilMs = beganMs + (this.#underWay.length === 0 ? TURN_MS : 0);
    let isDone: boolean;
    let nowMs: number;
    do {
      isDone = this.#step(job);
      nowMs = this.#clock.monotonicMs();
    } while (!isDone && nowMs < untilMs);
    this.#beginningsMs += nowMs - beganMs;
    if (isDone) return;
    this.#begun++;
    this.#underWay.push(job.client, job);
    this.#schedule();
  }

  #step({ step, failed }: Job): boolean {
    try {
      return step();
    } catch (error) {
      if (failed === undefined || this.#report === undefined) throw error;
      this.#report(error);
      failed();
      return true;
    }
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#later(this.#turn);
  }

  readonly #turn = (): void => {
    this.#scheduled = false;
    this.#begun = 0;
    this.#beginningsMs = 0;
    const untilMs = this.#clock.monotonicMs() + TURN_MS;
    do {
      const job = this.#underWay.shift();
      if (job === undefined) break;
      if (!this.#step(job)) this.#underWay.push(job.client, job);
    } while (this.#clock.monotonicMs() < untilMs);
    this.#beginWaiting();
    if (this.#underWay.length + this.#waiting.length > 0) this.#schedule();
  };

  #beginWaiting(): void {
    while (this.#hasTime && this.#underWay.length < UNDER_WAY_MAX) {
      const job = this.#waiting.shift();
      if (job === undefined) return;
      this.#begin(job);
    }
  }
}
