// SPDX-License-Identifier: Apache-2.0
//
// Whether a member's store can be trusted, and for what. Everything that serves, copies or reports the
// store asks this object.
//
// | Condition      | Evidence                           | Requests for keys         | Backups, Raft snapshots   | Ends                    |
// |----------------|------------------------------------|---------------------------|---------------------------|-------------------------|
// | `intact`       |                                    | are served                | are made                  |                         |
// | `unreadable`   | an I/O error, which proves nothing | fail at the page          | fail at the page          | after `DISK_ERROR_MS`   |
// | `damaged`      | a page that fails its check        | fail at the page          | fail at the page          | when the page is free   |
// | `disputed`     | another member has other keys      | are all rejected          | are refused               | when a majority decides |
// | `contradicted` | a majority has other keys          | are all rejected          | are refused               | with a new store        |
//
// Each read verifies its pages, so the first three conditions need no refusal. Nothing shows which keys of
// a disputed or contradicted store are wrong, and a copy of it would pass every check.

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import {
  type Backend,
  type CorruptionError,
  isUnreadable,
  isUnreadablePage,
} from "../../core/backend/index.ts";

const CALLER = "replica/store-health.ts";
const LOG_INTERVAL_MS = 60_000;
/** An I/O error may be transient, so it counts only for this long after the read. */
const DISK_ERROR_MS = 60_000;
const FAILING_TEXT = "requests fail because the store is corrupt; the other members can serve them";
export const DISPUTED_TEXT =
  "its keys differ from those of another member, and no majority has decided whose are right";

export type StoreCondition =
  | { readonly kind: "intact" | "unreadable" | "disputed"; readonly finding?: undefined }
  | { readonly kind: "damaged" | "contradicted"; readonly finding: CorruptionError };

export class StoreHealth {
  /** Called when a request has failed at a page that the disk cannot read. */
  onDiskError: () => void = () => {};
  /** The backend follows a damaged page until a write frees it. */
  readonly #pages: Pick<Backend, "finding">;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #contradiction: CorruptionError | undefined;
  /** Set and cleared by the comparison with the other members. */
  isDisputed = false;
  /** The last revision at which this run has found a majority with the same hash. */
  equalRevision = 0;
  /** Whether a request has failed since the store was last intact. */
  #hasFailedRequest = false;
  #canOthersServe = false;
  #diskErrorMs = Number.NEGATIVE_INFINITY;
  #failedScrubs = 0;
  #loggedMs = Number.NEGATIVE_INFINITY;

  constructor(pages: Pick<Backend, "finding">, clock: Clock, logger: Logger) {
    this.#pages = pages;
    this.#clock = clock;
    this.#logger = logger;
  }

  /** The worst that applies. */
  get condition(): StoreCondition {
    if (this.#contradiction) return { kind: "contradicted", finding: this.#contradiction };
    const { finding } = this.#pages;
    if (finding !== undefined) return { kind: "damaged", finding };
    if (this.isDisputed) return { kind: "disputed" };
    const isRecent = this.#clock.monotonicMs() - this.#diskErrorMs < DISK_ERROR_MS;
    return { kind: isRecent ? "unreadable" : "intact" };
  }

  /** Why any key may be wrong, if one may. */
  get #doubt(): string | undefined {
    if (this.#contradiction) return this.#contradiction.report ?? this.#contradiction.message;
    return this.isDisputed ? DISPUTED_TEXT : undefined;
  }

  get servesKeys(): boolean {
    return this.#doubt === undefined;
  }

  /** Must precede each copy of the store. */
  rejectIfInDoubt(): void {
    if (this.#doubt) throw new Error(`this member makes no copy of its store: ${this.#doubt}`);
  }

  /** Why clients should use another member, if they should. */
  get problem(): string | undefined {
    if (this.#doubt) return `requests fail at this member: ${this.#doubt}`;
    return this.#hasFailedRequest && this.#canOthersServe ? FAILING_TEXT : undefined;
  }

  /** Whether the other members must not rely on this one. An I/O error counts only once requests fail. */
  get isUnreliable(): boolean {
    const { kind } = this.condition;
    return kind === "unreadable" ? this.#hasFailedRequest : kind !== "intact";
  }

  /** Also true for as long as scrubs keep failing. One failure may be transient, and the next pass takes hours. */
  get needsOperator(): boolean {
    return this.condition.kind !== "intact" || this.#failedScrubs > 1;
  }

  contradicted(finding: CorruptionError): void {
    this.#contradiction = finding;
  }

  /** A Raft snapshot has taken the store's place. */
  replaced(): void {
    this.#contradiction = undefined;
  }

  /** Takes the result of asking the other members, which is repeated until the store is intact. */
  surveyed(canOthersServe: boolean): void {
    const isIntact = this.condition.kind === "intact";
    this.#canOthersServe = canOthersServe && !isIntact;
    if (isIntact) this.#hasFailedRequest = false;
  }

  scrubEnded(hasFailed: boolean): void {
    this.#failedScrubs = hasFailed ? this.#failedScrubs + 1 : 0;
    if (hasFailed) this.#diskErrorMs = this.#clock.monotonicMs();
  }

  /** For a `catch` around a request's read. Rethrows any other error. */
  readonly readFailed = (error: unknown): void => {
    if (!isUnreadable(error)) throw error;
    this.#hasFailedRequest = true;
    const nowMs = this.#clock.monotonicMs();
    if (isUnreadablePage(error)) {
      this.#diskErrorMs = nowMs;
      this.onDiskError();
    }
    if (nowMs - this.#loggedMs < LOG_INTERVAL_MS) return;
    this.#loggedMs = nowMs;
    this.#logger.log("error", CALLER, "a request failed to read the store", {
      error: error.message,
    });
  };
}
