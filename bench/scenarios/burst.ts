// SPDX-License-Identifier: Apache-2.0

import type { ServerProcess } from "../../test/support/harness/server-process.ts";
import { h2loadGenerator, hasH2load } from "../h2load.ts";
import { calibrate, measure, type Plan, type Sample } from "../measure.ts";
import { nodeGenerator } from "../node-generator.ts";
import type { Row } from "../rows.ts";

/** How scenarios generate their bursts: with h2load if it is installed. */
export function burstPlan(seconds: number): Plan {
  const generator = hasH2load() ? h2loadGenerator : nodeGenerator;
  return { generator, seconds, keyCount: 1, random: () => 0 };
}

/** Warms up and measures one burst. */
export async function burst(server: ServerProcess, row: Row, plan: Plan): Promise<Sample> {
  return measure(server, row, plan, await calibrate(server, row, plan));
}
