// SPDX-License-Identifier: Apache-2.0

import { shellWord } from "../../base/shell-word.ts";
import { scopeOf } from "../../kubernetes/object-key.ts";
import { KeyPattern } from "./key-pattern.ts";

export const PATTERN_RULE = "a pattern must match the whole key, and * is any text";

type Flag = "match" | "namespace" | "exclude";

/** One value of a flag. */
interface Condition {
  readonly flag: Flag;
  readonly text: string;
  readonly holds: (name: string) => boolean;
  isUsed: boolean;
}

/** The keys that `--match`, `--exclude` and `--namespace` select. Keys are binary strings. */
export class Selection {
  readonly #matches: readonly Condition[];
  readonly #namespaces: readonly Condition[];
  readonly #excludes: readonly Condition[];

  constructor(given: Partial<Record<Flag, readonly string[]>> = {}) {
    const conditions = (flag: Flag, of: (text: string) => Condition["holds"]): Condition[] =>
      (given[flag] ?? []).map((text) => ({ flag, text, holds: of(text), isUsed: false }));
    this.#matches = conditions("match", matching);
    this.#namespaces = conditions("namespace", inNamespace);
    this.#excludes = conditions("exclude", matching);
  }

  /** The flags, for a command that is to be repeated. */
  get flags(): string[] {
    return this.#all.map(({ flag, text }) => `--${flag}=${text}`);
  }

  has(name: string): boolean {
    const [isMatched, isInNamespace, isExcluded] = [
      anyHolds(this.#matches, name) ?? true,
      anyHolds(this.#namespaces, name) ?? true,
      anyHolds(this.#excludes, name) ?? false,
    ];
    return isMatched && isInNamespace && !isExcluded;
  }

  isClusterWide(name: string): boolean {
    const isOfKubernetes = this.#namespaces.length > 0 || name.startsWith("/registry/");
    return isOfKubernetes && scopeOf(name)?.kind === "cluster-wide";
  }

  /** The values that have applied to no key so far, and so may be mistyped. */
  get unused(): Pick<Condition, "flag" | "text">[] {
    return this.#all.filter(({ isUsed }) => !isUsed);
  }

  /** Why an undo refuses those values. */
  doubts(kind: string): string[] {
    return this.unused.map(
      ({ flag, text }) => `${unusedText(flag, text, kind)}; correct it, or omit it`,
    );
  }

  get #all(): Condition[] {
    return [...this.#matches, ...this.#namespaces, ...this.#excludes];
  }
}

/** Says that a value of a selection may be mistyped. */
export function unusedText(flag: Flag, text: string, kind: string): string {
  const rule = flag === "namespace" ? "" : `; ${PATTERN_RULE}`;
  return `--${flag} ${shellWord(text)} applies to no ${kind}${rule}`;
}

/** Undefined without conditions. */
function anyHolds(conditions: readonly Condition[], name: string): boolean | undefined {
  if (conditions.length === 0) return undefined;
  const holding = conditions.filter(({ holds }) => holds(name));
  for (const condition of holding) condition.isUsed = true;
  return holding.length > 0;
}

function matching(text: string): Condition["holds"] {
  const pattern = new KeyPattern(text);
  return (name) => pattern.matches(name);
}

function inNamespace(text: string): Condition["holds"] {
  return (name) => {
    const scope = scopeOf(name);
    return scope?.kind === "namespaced" && scope.namespace === text;
  };
}
