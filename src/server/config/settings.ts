// SPDX-License-Identifier: Apache-2.0

import type { MemberUrl } from "../../base/cluster-urls/index.ts";
import { nanosecondsToMs } from "../../base/go-duration.ts";
import { InvariantError, invariant } from "../../base/invariant.ts";
import { gatesWithoutMeaning } from "./feature-gates.ts";
import { findFlag } from "./flag-table.ts";
import { defaultFlagValue, type FlagValue, formatFlagValue } from "./flag-value.ts";

/** Options by name and type, with their defaults. */
export class Settings {
  readonly #values: ReadonlyMap<string, FlagValue>;
  readonly isEtcd: boolean;

  /** @param isEtcd whether the program is called `etcd`, which has etcd's defaults only */
  constructor(values: ReadonlyMap<string, FlagValue>, isEtcd = false) {
    this.#values = values;
    this.isEtcd = isEtcd;
  }

  /** Whether the option was set, even to its default. */
  isSet(name: string): boolean {
    return this.#values.has(name);
  }

  text(name: string): string {
    const value = this.value(name);
    invariant(value.kind === "text", `--${name} is no text`);
    return value.text;
  }

  integer(name: string): bigint {
    const value = this.value(name);
    invariant(value.kind === "integer", `--${name} is no integer`);
    return value.integer;
  }

  /** Milliseconds. */
  durationMs(name: string): number {
    const value = this.value(name);
    invariant(value.kind === "duration", `--${name} is no duration`);
    return nanosecondsToMs(value.nanoseconds);
  }

  urls(name: string): readonly MemberUrl[] {
    const value = this.value(name);
    invariant(value.kind === "urls", `--${name} are no URLs`);
    return value.urls;
  }

  /** The URLs as given; `*` if all are allowed. */
  origins(name: string): readonly string[] {
    return this.value(name).kind === "text" ? ["*"] : this.urls(name).map(({ text }) => text);
  }

  list(name: string): readonly string[] {
    const value = this.value(name);
    invariant(value.kind === "list", `--${name} is no list`);
    return value.items;
  }

  bool(name: string): boolean {
    const value = this.value(name);
    invariant(value.kind === "bool", `--${name} is no boolean`);
    return value.bool;
  }

  /** Options and feature gates that were changed but have no effect here, sorted. */
  withoutMeaning(): readonly string[] {
    const names = gatesWithoutMeaning(this.list("feature-gates"));
    for (const [name, value] of this.#values) {
      const row = findFlag(name);
      invariant(row !== undefined, `unknown option ${name}`);
      if (row.support !== "no-meaning") continue;
      if (formatFlagValue(value) !== formatFlagValue(defaultFlagValue(row))) names.push(name);
    }
    return names.sort();
  }

  /** The value that holds: the one that was set, or the default. */
  value(name: string): FlagValue {
    const given = this.#values.get(name);
    if (given !== undefined) return given;
    const row = findFlag(name);
    if (row === undefined) throw new InvariantError(`unknown option ${name}`);
    return defaultFlagValue(row, this.isEtcd);
  }
}
