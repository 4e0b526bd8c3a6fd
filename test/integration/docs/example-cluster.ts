// SPDX-License-Identifier: Apache-2.0

import { blocksOf } from "./pages.ts";
import type { Runbook } from "./runbook.ts";

const example = blocksOf("configuration.md", "The configuration file")[0]?.text ?? "";

/** The example configuration for a machine, changed as the manual says. */
export function configOf(machine: number): string {
  return example.replace(/^(?!initial-cluster:).*$/gm, (line) =>
    line.replace("n1", `n${machine}`).replace("10.0.0.1", `10.0.0.${machine}`),
  );
}

/** Installs the user and the unit of a member, as the manual says. */
export function install(book: Runbook, machine: number, config: string): void {
  book.write(machine, "/etc/etcdx.yml", config);
  book.follow("running.md", "systemd", machine);
}

/** Commands that fail unless each of these members has exactly these keys. */
export function expectKeys(scheme: string, keys: string, machines = [1, 2, 3]): string {
  const get = "etcdx ctl get --prefix '' --keys-only";
  return machines
    .map((machine) => `ETCDCTL_ENDPOINTS=${scheme}://10.0.0.${machine}:2379 ${get} | xargs`)
    .map((command) => `found=$(${command}); echo "keys: $found"; [ "$found" = "${keys}" ]`)
    .join("\n");
}
