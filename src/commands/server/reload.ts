// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import type { ConfigReport, ConfigRow, ServerConfig } from "../../server/config/index.ts";

const CALLER = "server/reload.ts";

/** The options that a running member can change; all others need a restart. */
const RELOADED: ReadonlySet<string> = new Set([
  "log-level",
  "quota-backend-bytes",
  "auto-compaction-mode",
  "auto-compaction-retention",
  "max-txn-ops",
  "max-concurrent-streams",
  "rate-limits",
  "rate-limit-mode",
  "max-snapshots",
  "max-wals",
]);

/** Applies changes of the configuration file. */
export class Reload {
  readonly #read: () => ConfigReport;
  readonly #apply: (config: ServerConfig) => void;
  readonly #logger: Logger;
  #rows: readonly ConfigRow[];

  /** `read` parses the configuration like a start; `apply` gets the result. */
  constructor(read: () => ConfigReport, apply: (config: ServerConfig) => void, logger: Logger) {
    this.#read = read;
    this.#apply = apply;
    this.#logger = logger;
    this.#rows = read().rows;
  }

  run(): void {
    const { rows, config, problems } = this.#read();
    if (config === undefined) {
      const message = "the configuration file is invalid; no changes applied";
      this.#logger.log("error", CALLER, message, { problems });
      return;
    }
    const before = new Map(this.#rows.map(({ name, value }) => [name, value]));
    const changed = rows.filter(({ name, value }) => before.get(name) !== value);
    const [taken, left] = [true, false].map((isTaken) =>
      changed.filter(({ name }) => RELOADED.has(name) === isTaken),
    );
    this.#apply(config);
    this.#logger.log("info", CALLER, "reloaded the configuration file", {
      changed: taken?.map(({ name, value }) => `${name}: ${before.get(name)} -> ${value}`),
    });
    // They are compared again next time, so that they are reported as long as they are not active.
    this.#rows = this.#rows.map((row) => taken?.find(({ name }) => name === row.name) ?? row);
    if (left === undefined || left.length === 0) return;
    const message = "these options only take effect after a restart";
    this.#logger.log("warn", CALLER, message, { options: left.map(({ name }) => name) });
  }
}
