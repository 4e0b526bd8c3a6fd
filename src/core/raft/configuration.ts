// SPDX-License-Identifier: Apache-2.0
//
// The active configuration: applied changes, and configurations from snapshots.

import { invariant } from "../../base/invariant.ts";
import {
  applyChange,
  type ChangeBase,
  type ChangeResult,
  changeSimply,
  enterJoint,
} from "./confchange/changer.ts";
import { describeTrackedConfig } from "./describe.ts";
import type { Raft } from "./raft.ts";
import { releasePostponedReads } from "./read-index.ts";
import { broadcastAppend, maybeCommit, maybeSendAppend } from "./replication.ts";
import {
  confStateOf,
  EMPTY_TRACKED_CONFIG,
  type TrackedState,
} from "./tracker/progress-tracker.ts";
import {
  type ConfChangeSingle,
  ConfChangeType,
  type ConfChangeV2,
  type ConfState,
  NONE,
} from "./types.ts";

function changeStart(raft: Raft): Omit<ChangeBase, "state"> {
  return { lastIndex: raft.log.lastIndex(), inflightLimits: raft.tracker.inflightLimits };
}

/**
 * Applies a change from the log. A change that does not fit is a broken invariant: the leader
 * checks it before appending, and all members apply the same log.
 */
export function applyConfChange(raft: Raft, change: ConfChangeV2): ConfState {
  const result = applyChange({ ...changeStart(raft), state: raft.tracker.state }, change);
  invariant(typeof result !== "string", `configuration change cannot be applied: ${result}`);
  return switchTo(raft, result);
}

/** Activates a stored configuration, at the start or from a snapshot. */
export function restoreConfiguration(raft: Raft, confState: ConfState): void {
  raft.tracker = raft.newTracker();
  switchTo(raft, restoreState(confState, changeStart(raft)));
}

function switchTo(raft: Raft, state: TrackedState): ConfState {
  raft.tracker.switchTo(state);
  raft.logger.info(
    `${raft.hexId} switched to configuration ${describeTrackedConfig(state.config)}`,
  );
  const own = raft.tracker.get(raft.id);
  raft.isLearner = own?.isLearner === true;
  const confState = confStateOf(state.config);
  if (raft.role !== "leader") return confState;
  if (own === undefined || raft.isLearner) {
    // A leader that is not a voter keeps leading, without counting itself, until another member is
    // elected: it has to commit the entries that follow the change.
    if (raft.config.stepDownOnRemoval) raft.becomeFollower(raft.term, NONE);
    return confState;
  }
  // A group without voters has no quorum.
  if (confState.voters.length > 0) continueLeading(raft);
  return confState;
}

/** The leader checks how the new configuration affects entries and reads in progress. */
function continueLeading(raft: Raft): void {
  if (maybeCommit(raft)) {
    // Fewer acknowledgements may be needed than before.
    releasePostponedReads(raft);
    broadcastAppend(raft);
  } else {
    // New members are probed at once instead of with the next proposal.
    for (const id of raft.tracker.ids) if (id !== raft.id) maybeSendAppend(raft, id, false);
  }
  const isVoter = raft.tracker.config.voters.has(raft.leadTransferee);
  if (raft.leadTransferee !== NONE && !isVoter) raft.leadTransferee = NONE;
}

function each(type: ConfChangeType, ids: readonly bigint[]): ConfChangeSingle[] {
  return ids.map((nodeId) => ({ type, nodeId }));
}

/**
 * The tracked state of a stored configuration, built by changes from the empty one so that the same
 * rules apply: for a joint configuration first its outgoing voters, then the step into it;
 * otherwise member by member.
 */
export function restoreState(confState: ConfState, start: Omit<ChangeBase, "state">): TrackedState {
  const empty: TrackedState = { config: EMPTY_TRACKED_CONFIG, progress: new Map() };
  const target = [
    // The outgoing voters are the incoming ones at this point; those that stay are added again
    // below.
    ...each(ConfChangeType.removeNode, confState.votersOutgoing),
    ...each(ConfChangeType.addNode, confState.voters),
    ...each(ConfChangeType.addLearner, confState.learners),
    ...each(ConfChangeType.addLearner, confState.learnersNext),
  ];
  if (confState.votersOutgoing.length === 0) return oneByOne(empty, target, start);
  const outgoing = each(ConfChangeType.addNode, confState.votersOutgoing);
  const state = oneByOne(empty, outgoing, start);
  return mustChange(enterJoint({ ...start, state }, target, confState.autoLeave));
}

function oneByOne(
  from: TrackedState,
  changes: readonly ConfChangeSingle[],
  start: Omit<ChangeBase, "state">,
): TrackedState {
  let state = from;
  for (const change of changes) state = mustChange(changeSimply({ ...start, state }, [change]));
  return state;
}

function mustChange(result: ChangeResult): TrackedState {
  invariant(typeof result !== "string", `unable to restore the configuration: ${String(result)}`);
  return result;
}
