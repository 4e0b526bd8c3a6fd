// SPDX-License-Identifier: Apache-2.0

import { boolFlag, type Flags, textFlag } from "../../../cli/flags/flag.ts";

/** The flags of both checks. */
export function checkFlags(prefix: string): Flags {
  return {
    load: textFlag("load to generate: s (small), m (medium), l (large) or xl (xLarge)", {
      value: "s",
      choices: ["small", "medium", "large", "xLarge"],
    }),
    prefix: textFlag("prefix of the test keys", { value: prefix }),
    "auto-compact": boolFlag("compact the history after the test"),
    "auto-defrag": boolFlag("defragment every endpoint after the test"),
  };
}
