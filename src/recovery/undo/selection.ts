// SPDX-License-Identifier: Apache-2.0

import { shellWord } from "../../base/shell-word.ts";
import { badArguments } from "../../cli/failures/exit-code.ts";
import type { FlagValues } from "../../cli/flags/flag.ts";
import { KeyPattern } from "./key-pattern.ts";
import { scopeOf } from "./object-key.ts";

const NAMESPACE = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;

/** One value of a flag. */
interface Condition {
  readonly flag: string;
  readonly text: string;
  readonly holds: (name: string) => boolean;
  isUsed: boolean;
}

/** The keys that `--match`, `--exclude` and `--namespace` select. Keys are binary strings. */
export class Selection {
  readonly #matches: readonly Condition[];
  readonly #namespaces: readonly Condition[];
  readonly #excludes: readonly Condition[];

  constructor(values: FlagValues) {
    const conditions = (flag: string, of: (text: string) => Condition["holds"]): Condition[] => {
      const texts = values.list(flag);
      // An unset shell variable must not select all keys.
      if (values.changed(flag) && (texts.length === 0 || texts.includes("")))
        throw badArguments(`--${flag} is empty`);
      return texts.map((text) => ({ flag, text, holds: of(text), isUsed: false }));
    };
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

  /** For each value that has applied to no key so far, and so may be mistyped. */
  warnings({ isOnlyReading = false } = {}): string[] {
    // A command that only reads needs no warning for an unused `--exclude`: its output shows the
    // keys that were not excluded.
    return this.#all
      .filter(({ isUsed, flag }) => !isUsed && !(isOnlyReading && flag === "exclude"))
      .map(({ flag, text }) => {
        const rule =
          flag === "namespace" ? "" : "; a pattern must match the whole key, and * is any text";
        return `--${flag} ${shellWord(text)} applies to none of the changed keys${rule}`;
      });
  }

  get #all(): Condition[] {
    return [...this.#matches, ...this.#namespaces, ...this.#excludes];
  }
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
  if (!NAMESPACE.test(text))
    throw badArguments(
      `--namespace ${shellWord(text)} is not the name of a Kubernetes namespace; --match takes patterns`,
    );
  return (name) => {
    const scope = scopeOf(name);
    return scope?.kind === "namespaced" && scope.namespace === text;
  };
}
