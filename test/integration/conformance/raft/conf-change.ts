// SPDX-License-Identifier: Apache-2.0

import {
  type ChangeBase,
  type ChangeResult,
  changeSimply,
  enterJoint,
  leaveJoint,
} from "../../../../src/core/raft/confchange/changer.ts";
import { describeTrackedConfig } from "../../../../src/core/raft/describe.ts";
import { parseConfChanges } from "../../../../src/core/raft/testing/parse-conf-changes.ts";
import {
  EMPTY_TRACKED_CONFIG,
  type TrackedState,
} from "../../../../src/core/raft/tracker/progress-tracker.ts";
import type { Directive, Handler } from "../../../support/harness/datadriven.ts";
import { fail, parseBoolean, single, split } from "./arguments.ts";

const MAX_INFLIGHT = 10;

function change(directive: Directive, base: ChangeBase): ChangeResult | string {
  const isEntering = directive.command === "enter-joint";
  const { positional, named } = split(directive, isEntering ? ["autoleave"] : []);
  if (positional.length > 0) fail(directive, `unknown argument ${positional[0]}`);
  const changes = parseConfChanges(directive.input);
  if (typeof changes === "string") return changes;
  switch (directive.command) {
    case "simple":
      return changeSimply(base, changes);
    case "enter-joint": {
      const autoLeave = named.get("autoleave");
      return enterJoint(base, changes, autoLeave !== undefined && parseBoolean(single(autoLeave)));
    }
    case "leave-joint":
      return changes.length > 0 ? "this command takes no input" : leaveJoint(base);
    default:
      return "unknown command";
  }
}

function describe({ config, progress }: TrackedState): string {
  const ids = [...progress.keys()].sort((a, b) => (a < b ? -1 : 1));
  const lines = ids.map((id) => `${id}: ${progress.get(id)?.describe()}\n`);
  return `${describeTrackedConfig(config)}\n${lines.join("")}`;
}

/** Handles the directives about configuration changes in one file. */
export function confChangeHandler(): Handler {
  let state: TrackedState = { config: EMPTY_TRACKED_CONFIG, progress: new Map() };
  let lastIndex = 0;
  const inflightLimits = { messages: MAX_INFLIGHT, bytes: Number.POSITIVE_INFINITY };
  return (directive) => {
    const result = change(directive, { state, lastIndex, inflightLimits });
    // Failed changes count, too.
    lastIndex++;
    if (typeof result === "string") return result;
    state = result;
    return describe(state);
  };
}
