// SPDX-License-Identifier: Apache-2.0

import {
  describeEntry,
  describeMessage,
  describeSnapshot,
  type Role,
  roleName,
} from "../../../../src/core/raft/describe.ts";
import type { Ready } from "../../../../src/core/raft/ready.ts";
import { type HardState, NONE } from "../../../../src/core/raft/types.ts";

function section<T>(title: string, items: readonly T[], describe: (item: T) => string): string[] {
  return items.length === 0 ? [] : [title, ...items.map(describe)];
}

/** Formats the whole Ready, one line per item, without missing parts. */
export function describeReady(ready: Ready): string {
  const lines: string[] = [];
  if (ready.softState !== undefined) lines.push(describeSoftState(ready.softState));
  if (ready.hardState !== undefined) {
    lines.push(`HardState ${describeHardState(ready.hardState)}`);
  }
  if (ready.readStates.length > 0) {
    const states = ready.readStates.map((s) => `{${s.index} [${[...s.requestCtx].join(" ")}]}`);
    lines.push(`ReadStates [${states.join(" ")}]`);
  }
  lines.push(...section("Entries:", ready.entries, describeEntry));
  if (ready.snapshot !== undefined) lines.push(`Snapshot ${describeSnapshot(ready.snapshot)}`);
  lines.push(...section("CommittedEntries:", ready.committedEntries, describeEntry));
  lines.push(...section("Messages:", ready.messages, (message) => describeMessage(message)));
  if (lines.length === 0) return "<empty Ready>";
  return `Ready MustSync=${ready.mustSync}:\n${lines.map((line) => `${line}\n`).join("")}`;
}

function describeHardState(state: HardState): string {
  const vote = state.vote === NONE ? "" : ` Vote:${state.vote}`;
  return `Term:${state.term}${vote} Commit:${state.commit}`;
}

function describeSoftState(state: { readonly lead: bigint; readonly role: Role }): string {
  return `Lead:${state.lead} State:${roleName(state.role)}`;
}
