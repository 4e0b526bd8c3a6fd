// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import {
  type ConfigReport,
  type ConfigRow,
  DOUBTFUL_RULE,
  type ServerConfig,
} from "../../server/config/index.ts";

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
  "quota-reserve",
  "prefix-quotas",
  "quota-exempt-prefixes",
  "quota-mode",
  "max-snapshots",
  "max-wals",
]);

/** Applies changes of the configuration file. */
export class Reload {
  readonly #read: () => Promise<ConfigReport>;
  readonly #apply: (config: ServerConfig) => void;
  readonly #logger: Logger;
  #rows: readonly ConfigRow[];
  #state: "idle" | "reading" | "requested again" = "idle";

  /** `read` parses the configuration like a start; `apply` gets the result. */
  constructor(
    rows: readonly ConfigRow[],
    read: () => Promise<ConfigReport>,
    apply: (config: ServerConfig) => void,
    logger: Logger,
  ) {
    this.#read = read;
    this.#apply = apply;
    this.#logger = logger;
    this.#rows = rows;
  }

  /** Requests during a reload cause one more afterwards. */
  async run(): Promise<void> {
    if (this.#state !== "idle") {
      this.#state = "requested again";
      this.#logger.log(
        "warn",
        CALLER,
        "the configuration file is still being read; reloading later",
      );
      return;
    }
    do {
      this.#state = "reading";
      try {
        this.#take(await this.#read());
      } catch (error) {
        const fields = { error: errorText(error) };
        this.#logger.log("error", CALLER, "failed to reload the configuration file", fields);
      }
    } while (this.#state !== "reading");
    this.#state = "idle";
  }

  #take({ rows, config, problems, warnings }: ConfigReport): void {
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
    for (const warning of warnings) {
      if (warning.startsWith(DOUBTFUL_RULE))
        this.#logger.log("warn", CALLER, DOUBTFUL_RULE, { warning });
    }
    // They are compared again next time, so that they are reported as long as they are not active.
    this.#rows = this.#rows.map((row) => taken?.find(({ name }) => name === row.name) ?? row);
    if (left === undefined || left.length === 0) return;
    const message = "these options only take effect after a restart";
    this.#logger.log("warn", CALLER, message, { options: left.map(({ name }) => name) });
  }
}
