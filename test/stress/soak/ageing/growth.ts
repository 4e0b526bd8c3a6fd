// SPDX-License-Identifier: Apache-2.0

import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { median } from "../report.ts";
import type { InitCluster } from "./init-cluster.ts";

const MIB = 2 ** 20;
/** A figure may exceed its earlier value by this factor, plus this many MiB or files. */
const GROWTH = { factor: 1.1, units: 4 };

/** Figures by name. */
export type Sample = Readonly<Record<string, number>>;

/** Files may be deleted meanwhile. */
function sizesBelow(directory: string): number[] {
  try {
    return readdirSync(directory).flatMap((name) => {
      const stat = statSync(join(directory, name), { throwIfNoEntry: false });
      return stat?.isDirectory() ? sizesBelow(join(directory, name)) : (stat?.size ?? []);
    });
  } catch {
    return [];
  }
}

function filesOf(name: string, directory: string): Sample {
  const sizes = sizesBelow(directory);
  const mebibytes = sizes.reduce((sum, bytes) => sum + bytes, 0) / MIB;
  return { [`${name}: files`]: sizes.length, [`${name}: files, MiB`]: mebibytes };
}

export function takeSample(cluster: InitCluster, bucket: string): Sample {
  const members = [...cluster.members.values()].map(({ name }) =>
    filesOf(name, cluster.pathOf(name)),
  );
  return Object.assign(filesOf("bucket", bucket), ...members);
}

/** Compares the medians of the last third of the samples with those of the second third. */
export function judgeGrowth(samples: readonly Sample[]) {
  const third = Math.floor(samples.length / 3);
  const thirds = [samples.slice(third, 2 * third), samples.slice(2 * third)];
  return Object.keys(samples.at(-1) ?? {}).map((name) => {
    const [before = 0, after = 0] = thirds.map((part) => median(part.map((it) => it[name] ?? 0)));
    const isLevel = after <= GROWTH.factor * before + GROWTH.units;
    return { text: `${name}: ${before.toFixed(0)}, then ${after.toFixed(0)}`, isLevel };
  });
}
