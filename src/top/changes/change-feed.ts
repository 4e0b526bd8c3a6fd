// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import { failureText } from "../../client/failure-text.ts";
import { RpcError } from "../../client/index.ts";
import type { AuditIndex } from "../../recovery/changes/audit-index.ts";
import { LiveChanges } from "../../recovery/changes/live-changes.ts";
import type { Access } from "../access.ts";
import { countText } from "../text.ts";
import { HistoryAccess, type HistorySettings } from "./history-access.ts";

const UPDATE_MS = 1000;

/** The cluster's recent changes at once, then those of the whole period, and new ones as they are made. */
export class ChangeFeed {
  changes: LiveChanges | undefined;
  /** As it was when the period was read. */
  audit: AuditIndex | undefined;
  readonly #access: Access;
  readonly #settings: HistorySettings;
  readonly #history: HistoryAccess;
  #isReading = true;
  #problem = "";

  constructor(access: Access, settings: HistorySettings) {
    this.#access = access;
    this.#settings = settings;
    this.#history = new HistoryAccess(access);
    this.#follow().catch((error: unknown) => {
      this.#isReading = false;
      this.#show(`${failureText(error)}; r reads again`);
    });
  }

  /** What the list lacks; empty if it has the whole period. */
  get status(): string {
    const { progress, notes } = this.#history;
    const { archive } = this.#settings;
    const { first = 0, isWhole = true } = this.changes?.extent ?? {};
    if (this.#problem !== "") return this.#problem;
    if (this.#isReading) return `reading ${archive ? "the archive" : "the history"} ${progress}`;
    const begin = `none is known before revision ${countText(first + 1)}`;
    return notes.at(-1) ?? (isWhole ? "" : `${begin}${archive ? "" : "; --from reads an archive"}`);
  }

  close(): void {
    this.#history[Symbol.dispose]();
  }

  async #follow(): Promise<void> {
    const { cluster, signal } = this.#history;
    this.changes = await LiveChanges.recent(cluster);
    this.#show("");
    void this.#readPeriod();
    for (let hasFailed = false; ;) {
      await delay(UPDATE_MS, undefined, { signal });
      try {
        await this.changes.update(cluster);
        this.#show(hasFailed ? "" : this.#problem);
        hasFailed = false;
      } catch (error) {
        // The next update goes on where this one has stopped, perhaps at another member.
        if (!(error instanceof RpcError)) throw error;
        hasFailed = true;
        this.#show(failureText(error));
      }
    }
  }

  /** After a failure, the recent changes stay. */
  async #readPeriod(): Promise<void> {
    const [history, settings] = [this.#history, this.#settings];
    try {
      const audit = await settings.readAudit?.((text) => history.notes.push(text));
      const whole = await LiveChanges.since(settings.since, {
        ...(await history.sources(settings)),
        audit,
      });
      if (whole !== undefined) [this.changes, this.audit] = [whole, audit];
    } catch (error) {
      history.notes.push(`only recent changes: ${failureText(error)}`);
    }
    this.#isReading = false;
    this.#show(this.#problem);
  }

  #show(problem: string): void {
    this.#problem = problem;
    if (!this.#history.signal.aborted) this.#access.changed();
  }
}
