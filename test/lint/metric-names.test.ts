// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { metricTable } from "../../src/server/telemetry/metrics.ts";

const root = join(import.meta.dirname, "../..");

test("the monitoring page and the alert rules name metrics that exist, and all of our own", () => {
  const namesIn = (path: string): string[] =>
    [...readFileSync(join(root, path), "utf8").matchAll(/\betcdx?_[a-z0-9_]+/g)].map(([name]) =>
      name.replace(/_bucket$/, ""),
    );
  // Client threads serve the last one themselves, while the main thread is blocked.
  const known = [...Object.keys(metricTable), "etcdx_member_silent_seconds"];
  const page = namesIn("docs/reference/monitoring.md");
  const named = [...page, ...namesIn("deploy/prometheus-alerts.yml")];
  expect(named.filter((name) => !known.includes(name))).toEqual([]);
  expect(known.filter((name) => name.startsWith("etcdx_") && !page.includes(name))).toEqual([]);
});
