// SPDX-License-Identifier: Apache-2.0

import type { Reporter } from "../../base/contracts/reporter.ts";
import { OperatingError } from "../../base/operating-error.ts";
import type { AuditIndex } from "../../recovery/changes/audit-index.ts";
import type { Start } from "../../recovery/changes/read-writes.ts";
import { readArchive } from "../../recovery/history/archive.ts";
import { type ArchiveLocation, listArchive } from "../../recovery/history/archive-choice.ts";
import { ClusterHistory } from "../../recovery/history/cluster-history.ts";
import type { HistorySources, LiveCluster } from "../../recovery/history/joined-history.ts";
import { RevisionTimes } from "../../recovery/history/revision-times.ts";
import { type Access, CALL_MS } from "../access.ts";

/** What the command line says about the history. */
export interface HistorySettings {
  readonly since: Start;
  readonly archive?: ArchiveLocation | undefined;
  readonly readAudit?: (note: (text: string) => void) => Promise<AuditIndex | undefined>;
  /** A command of `etcdx` with this cluster and archive. */
  readonly command: (words: string, flags?: readonly string[], prefix?: string) => string;
}

/** A connection for one reading or undo, with what that has to report. */
export class HistoryAccess implements Disposable {
  readonly cluster: LiveCluster;
  readonly notes: string[] = [];
  /** Such as `40%`; empty while no archive is being read. */
  progress = "";
  readonly #access: Access;
  readonly #controller = new AbortController();
  readonly #reporter: Reporter = {
    note: (text) => void this.notes.push(text),
    reportIncomplete: (text) => void this.notes.push(text),
    refuseUnlessForced: (...texts) => {
      if (texts.length > 0) throw new OperatingError(texts.join("; "));
    },
  };

  constructor(access: Access) {
    const client = access.connect((options) => ({ ...options, waitsForRateLimits: true }));
    const reading = { client, patienceMs: CALL_MS };
    const isEtcdx = () => this.cluster.times.areOfEtcdx();
    this.#access = access;
    this.cluster = {
      ...reading,
      history: new ClusterHistory({ ...reading, isEtcdx, reporter: this.#reporter }),
      // The members that respond change while a list is open.
      get times() {
        return new RevisionTimes(access.members());
      },
    };
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** With the files that the archive has now. */
  async sources({ archive }: HistorySettings): Promise<HistorySources> {
    const show = (text: string): void => {
      this.progress = text;
      this.#access.changed();
    };
    const report = (done: number, total: number) =>
      show(`${Math.floor((100 * done) / (total || 1))}%`);
    const hooks = { report, signal: this.signal };
    return {
      cluster: this.cluster,
      listed: archive && (await listArchive(archive)),
      withArchive: (work) => readArchive(hooks, () => show(""), work),
      reporter: this.#reporter,
    };
  }

  [Symbol.dispose](): void {
    this.#controller.abort();
    this.cluster.client.close();
  }
}
