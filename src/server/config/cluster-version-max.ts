// SPDX-License-Identifier: Apache-2.0

import { goQuote } from "../../base/go-quote.ts";
import type { Settings } from "./settings.ts";

const FLAG = "max-cluster-version";
const VERSIONS: readonly string[] = ["3.5", "3.6", "3.7"];

/** `major.minor.0`; undefined for no limit. */
export function clusterVersionMax(settings: Settings): string | undefined {
  const text = settings.text(FLAG);
  return text === "" ? undefined : `${text}.0`;
}

export function clusterVersionMaxProblem(settings: Settings): string | undefined {
  const text = settings.text(FLAG);
  if (text === "" || VERSIONS.includes(text)) return undefined;
  return `--${FLAG} must be one of ${VERSIONS.join(", ")} (set to ${goQuote(text)})`;
}
