// SPDX-License-Identifier: Apache-2.0

import { shellWord } from "../../base/shell-word.ts";
import { KeyPattern } from "../../recovery/undo/key-pattern.ts";
import { PATTERN_RULE, Selection } from "../../recovery/undo/selection.ts";
import { badArguments } from "../failures/exit-code.ts";
import type { FlagValues } from "./flag.ts";

const NAMESPACE = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;

/** The keys under a prefix that `--match`, `--exclude` and `--namespace` select. */
export function selectionOf(values: FlagValues, prefix: string): Selection {
  const patterns = (flag: string): readonly string[] => {
    const wrong = values.list(flag).find((text) => !new KeyPattern(text).canMatchUnder(prefix));
    if (wrong === undefined) return values.list(flag);
    throw badArguments(
      `--${flag} ${shellWord(wrong)} can match no key under ${shellWord(prefix)}; ${PATTERN_RULE}`,
    );
  };
  const namespace = values.list("namespace");
  const wrong = namespace.find((text) => !NAMESPACE.test(text));
  if (wrong !== undefined)
    throw badArguments(
      `--namespace ${shellWord(wrong)} is not the name of a Kubernetes namespace; --match takes patterns`,
    );
  return new Selection({ match: patterns("match"), exclude: patterns("exclude"), namespace });
}
