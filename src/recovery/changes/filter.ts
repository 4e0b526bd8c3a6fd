// SPDX-License-Identifier: Apache-2.0

import { addressOf, isKindOf } from "../../kubernetes/kinds.ts";
import type { Change, ChangeEffect } from "./change.ts";

/** An empty list or text selects everything. Keys and names are binary strings. */
export interface ChangeFilter {
  /** A key, or an object as `KIND/NAME`. A key can have that form too, so both are meant. */
  readonly subject: string;
  readonly kinds: readonly string[];
  readonly namespaces: readonly string[];
  /** The beginnings of users or programs. */
  readonly authors: readonly string[];
  readonly prefix: string;
}

export function isSelected(change: Change, filter: ChangeFilter): boolean {
  const { subject, kinds, namespaces, authors, prefix } = filter;
  if (authors.length > 0 && !authors.some((name) => isBy(change, name))) return false;
  const isInNamespace = change.isOfKubernetes && namespaces.some((name) => change.places.has(name));
  if (subject === "" && kinds.length === 0 && namespaces.length > 0 && !isInNamespace) return false;
  return change.effects
    .entries()
    .some(([key, effect]) => key.startsWith(prefix) && isWanted(key, effect, filter));
}

function isWanted(key: string, effect: ChangeEffect, filter: ChangeFilter): boolean {
  const { subject, kinds, namespaces } = filter;
  if (kinds.length === 0 && (subject === "" || subject === key)) return true;
  const address = effect.kind === "" ? undefined : addressOf(key, effect.apiVersion);
  if (address === undefined) return false;
  // As for kubectl, a namespace does not restrict a cluster-wide object.
  const isInScope = address.namespace === "" || namespaces.includes(address.namespace);
  if (namespaces.length > 0 && !isInScope) return false;
  if (kinds.length > 0 && !kinds.some((word) => isKindOf(word, address, effect.kind))) return false;
  if (subject === "" || subject === key) return true;
  const [kind = "", name, more] = subject.split("/");
  return more === undefined && name === address.name && isKindOf(kind, address, effect.kind);
}

function isBy({ requester, tool, program, author }: Change, wanted: string): boolean {
  // A service account is also found without its prefix and its namespace.
  const users = (requester?.user.split(" as ") ?? []).flatMap((user) =>
    user.split(":").map((_, at, parts) => parts.slice(at).join(":")),
  );
  const bare = (name: string): string => name.replace(/^\(/, "");
  return [...users, tool, program ?? author].some((name) => bare(name).startsWith(bare(wanted)));
}
