// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";

const FILE = join(import.meta.dirname, "../../../deploy/etcdx.yml");
/** The harness chooses names, directories and addresses. */
const OF_HARNESS = /^(name|data-dir|initial-cluster|.*-urls)$/;

/**
 * The settings of `deploy/etcdx.yml`, with the client threads of a machine with many CPUs. Backups are on
 * the data volume, as shipped, and frequent enough to meet the faults.
 */
export function shippedFlags(volume: string): string[] {
  const settings = {
    ...parse(readFileSync(FILE, "utf8")),
    ...{ "backup-dir": join(volume, "backups"), "backup-interval": "5s", "client-threads": 2 },
  };
  return Object.entries(settings)
    .filter(([name]) => !OF_HARNESS.test(name))
    .map(([name, value]) => `--${name}=${value}`);
}
