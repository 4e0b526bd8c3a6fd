// SPDX-License-Identifier: Apache-2.0
//
// Everything that can happen next. Safety is checked where an action would break it.

import { majorityOf } from "../../../src/base/majority.ts";
import {
  isDueForPromotion,
  isFutureVoter,
  isStarted,
  type Member,
} from "../../../src/core/membership/index.ts";
import type { PeerReport, StartupStep } from "../../../src/core/startup/index.ts";
import type { StartupView } from "../../../src/core/startup/startup-view.ts";
import {
  ADDED_ID_MIN,
  EMPTY,
  historyOf,
  initialId,
  initialLog,
  isUnused,
  type Machine,
  machineOf,
  memberAt,
  membersOf,
  modelId,
  type Rules,
  realId,
  urlOf,
  Violation,
  type Volume,
  type World,
  withMachine,
  withVolume,
} from "./world.ts";

const COORDINATOR = 0;
const LEARNERS_MAX = 1;
/** Long after any rejoin, whose IDs have the time 0. */
const UNIX_SECONDS = 10_000;
const RANDOM_ID_MIN = 100;

const isReady = ({ volume, hasBackups }: Machine): boolean =>
  volume.state === "empty" && volume.marker === undefined && !hasBackups;

/** The IDs under which these machines run in a cluster. */
function runningIds(
  world: World,
  running: readonly number[],
  cluster: number | undefined,
): bigint[] {
  return running
    .map((at) => machineOf(world, at).volume)
    .flatMap(({ state, id, cluster: own }) =>
      state === "intact" && own === cluster && id !== undefined ? realId(id) : [],
    );
}

function reportOf(peer: Machine, of: number, asker: Volume, at: number): PeerReport {
  const { volume } = peer;
  const named = { name: urlOf(of), urls: [urlOf(of)] };
  if (volume.state !== "intact") return { ...named, kind: isReady(peer) ? "empty" : "starting" };
  return {
    ...named,
    kind: "member",
    clusterId: BigInt(volume.cluster ?? 0),
    members: membersOf(volume.log),
    own: memberAt(volume.log, at),
    isUnused: isUnused(volume),
    memberId: realId(volume.id ?? 0),
    hasSameToken: true,
    isOwnIdRemoved: volume.log.split(" ").includes(`remove:${asker.id}`),
  };
}

function viewOf(world: World, at: number, reached: readonly number[]): StartupView {
  const { volume, announced, hasBackups = false } = machineOf(world, at);
  const { state, cluster, id, marker } = volume;
  const all = world.machines.map((_, each) => each);
  const announcedId = at === COORDINATOR ? RANDOM_ID_MIN + world.bootstraps : announced;
  return {
    local: {
      ...{ state, hasBackups, storedMemberIds: membersOf(volume.log).map((member) => member.id) },
      identity:
        id === undefined ? undefined : { clusterId: BigInt(cluster ?? 0), memberId: realId(id) },
      rejoinedIds: [],
      marker: marker === undefined ? undefined : { clusterId: BigInt(marker) },
    },
    initial: {
      ownId: realId(initialId(at)),
      memberIds: all.map((each) => realId(initialId(each))),
      isCoordinator: at === COORDINATOR,
      announcedId: announcedId === undefined ? undefined : BigInt(announcedId),
    },
    peers: all
      .filter((each) => each !== at)
      .map((each) =>
        reached.includes(each)
          ? reportOf(machineOf(world, each), each, volume, at)
          : { kind: "silent", name: urlOf(each), urls: [urlOf(each)] },
      ),
    learnersMax: LEARNERS_MAX,
    unixSeconds: UNIX_SECONDS,
  };
}

/** An empty coordinator's ID travels with its requests and its responses. */
function announce(world: World, at: number, reached: readonly number[]): World {
  if (!isReady(machineOf(world, COORDINATOR))) return world;
  const told = at === COORDINATOR ? reached : reached.includes(COORDINATOR) ? [at] : [];
  const announced = RANDOM_ID_MIN + world.bootstraps;
  return told
    .filter((each) => each !== COORDINATOR && machineOf(world, each).volume.state === "empty")
    .reduce((next, each) => withMachine(next, each, { announced }), world);
}

/** One step of a starting member: the state after each of its writes, the complete step last. */
export function startupStates(
  rules: Rules,
  before: World,
  at: number,
  reached: readonly number[],
): World[] {
  const world = announce(before, at, reached);
  const step = rules.startupStep(viewOf(world, at, reached));
  if (step.kind === "wait" && step.reason === "")
    throw new Violation("waits without a reason", world);
  if (step.kind === "resume" || step.kind === "wait") return world === before ? [] : [world];
  const cluster = Number(step.clusterId);
  if (step.kind === "bootstrap") return [world, bootstrap(world, at, cluster)];
  const { volume } = machineOf(world, at);
  if (volume.state !== "empty" && volume.cluster !== cluster) {
    throw new Violation("gives up its data for another cluster", world);
  }
  if (step.kind === "remove" && runningIds(world, reached, cluster).includes(step.id))
    throw new Violation("removes a member that runs", world);
  const marked = withVolume(world, at, { marker: cluster });
  if (step.kind !== "join") return [marked, ...propose(rules, marked, at, step, reached)];
  const withoutWal = withVolume(marked, at, {
    state: volume.state === "empty" ? "empty" : "incomplete",
  });
  const moved = withMachine(marked, at, {
    volume: { ...EMPTY, marker: cluster },
    announced: undefined,
  });
  const created = withVolume(moved, at, { state: "intact", cluster, id: modelId(step.id) });
  return [marked, withoutWal, moved, created, withVolume(created, at, { marker: undefined })];
}

/**
 * An empty member of another installation has the URL of a machine, and reaches the other machines. It
 * must change nothing if that machine runs, or if it has another token.
 */
export function checkStrangers(rules: Rules, world: World): void {
  const all = world.machines.map((_, at) => at);
  for (const at of all) {
    const others = all.filter((each) => each !== at);
    const view = viewOf(withMachine(world, at, { volume: EMPTY }), at, others);
    const { state, cluster } = machineOf(world, at).volume;
    const connectedIds = runningIds(world, [at], cluster);
    const withReports = (change: object) => view.peers.map((peer) => ({ ...peer, ...change }));
    const clone = { ...view, peers: withReports({ connectedIds }) };
    const initial = view.initial && { ...view.initial, ownId: 99n };
    const foreigner = { ...view, initial, peers: withReports({ hasSameToken: false }) };
    const cloneStep = state === "intact" ? rules.startupStep(clone) : undefined;
    if (cloneStep && "id" in cloneStep && connectedIds.includes(cloneStep.id))
      throw new Violation("a stranger takes the place of a member that runs", world);
    if ("voters" in rules.startupStep(foreigner))
      throw new Violation("a stranger enters another cluster", world);
  }
}

function bootstrap(world: World, at: number, cluster: number): World {
  const isNew = !world.machines.some(({ volume }) => volume.cluster === cluster);
  if (isNew && world.machines.some(({ volume, hasBackups }) => hasBackups || !isUnused(volume))) {
    throw new Violation("bootstraps next to data or backups", world);
  }
  const log = initialLog(world.machines.length);
  const volume = {
    state: "intact",
    cluster,
    id: initialId(at),
    log,
    content: "",
    initialFingerprint: "",
  } as const;
  const next = withMachine(world, at, { volume, announced: undefined });
  return { ...next, bootstraps: world.bootstraps + Number(isNew) };
}

function propose(
  rules: Rules,
  world: World,
  at: number,
  step: Extract<StartupStep, { kind: "remove" | "add" }>,
  reached: readonly number[],
): World[] {
  const inCluster = reached.filter(
    (each) => machineOf(world, each).volume.cluster === Number(step.clusterId),
  );
  const quorum = quorumOf(rules, world, inCluster);
  if (quorum === undefined) return [];
  const { log, content = "" } = quorum.leader;
  const members = membersOf(log);
  if (step.kind === "remove") {
    return members.some(({ id }) => id === step.id)
      ? [commit(world, quorum, `remove:${modelId(step.id)}`)]
      : [];
  }
  const isFull =
    step.isLearner && members.filter(({ isLearner }) => isLearner).length >= LEARNERS_MAX;
  if (isFull || memberAt(log, at) !== undefined) return [];
  // Unique across histories, as an ID with a time in it is.
  const serial = 100 * (content.charCodeAt(0) % 32 || 0) + (log.match(/remove/g)?.length ?? 0);
  const id = ADDED_ID_MIN + 10 * serial + at;
  return [commit(world, quorum, `${step.isLearner ? "learner" : "voter"}:${id}`)];
}

interface Quorum {
  readonly leader: Volume;
  /** The machines that follow it, with their members. */
  readonly followers: ReadonlyMap<number, Member>;
}

/** The leader that these machines elect among themselves, if they can. */
export function quorumOf(
  rules: Rules,
  world: World,
  running: readonly number[],
): Quorum | undefined {
  const intact = running.filter((at) => machineOf(world, at).volume.state === "intact");
  const volumes = intact.map((at) => machineOf(world, at).volume);
  const [leader] = volumes.toSorted((a, b) => b.log.split(" ").length - a.log.split(" ").length);
  if (leader === undefined) return undefined;
  const followers = new Map<number, Member>();
  for (const at of intact) {
    const { cluster, initialFingerprint, id } = machineOf(world, at).volume;
    const member = memberAt(leader.log, at);
    const isAccepted =
      cluster === leader.cluster &&
      rules.isSameFingerprint(initialFingerprint, leader.initialFingerprint);
    if (isAccepted && member?.id === realId(id ?? 0)) followers.set(at, member);
  }
  const votersIn = (members: Iterable<Member>): number =>
    [...members].filter(({ isLearner }) => !isLearner).length;
  if (votersIn(followers.values()) < majorityOf(votersIn(membersOf(leader.log)))) return undefined;
  for (const at of followers.keys()) {
    const { content = leader.content } = machineOf(world, at).volume;
    if (content !== leader.content)
      throw new Violation("different histories serve as one cluster", world);
  }
  if (leader.log !== (world.committed[historyOf(leader)] ?? leader.log)) {
    throw new Violation("a quorum serves without committed entries", world);
  }
  return { leader, followers };
}

function commit(world: World, { leader, followers }: Quorum, entry?: string): World {
  const log = entry === undefined ? leader.log : `${leader.log} ${entry}`;
  const next = [...followers.keys()].reduce(
    (each, at) => withVolume(each, at, { log, content: leader.content }),
    world,
  );
  return { ...next, committed: { ...world.committed, [historyOf(leader)]: log } };
}

/** What these running members can commit together: nothing new, a name, a promotion, or a write. */
export function raftStates(rules: Rules, world: World, running: readonly number[]): World[] {
  const quorum = quorumOf(rules, world, running);
  if (quorum === undefined) return [];
  const next = [commit(world, quorum)];
  for (const [at, member] of quorum.followers) {
    const id = modelId(member.id);
    const progress = { isReached: true, log: { match: 1, last: 1 } };
    if (!isStarted(member)) next.push(commit(world, quorum, `start:${id}`));
    else if (machineOf(world, at).volume.marker !== undefined) {
      next.push(withVolume(commit(world, quorum), at, { marker: undefined }));
    }
    if (isFutureVoter(member) && isDueForPromotion(member, progress)) {
      next.push(commit(world, quorum, `promote:${id}`));
    }
  }
  if (world.writesLeft > 0 && [...quorum.followers.values()].some(isStarted)) {
    next.push({ ...commit(world, quorum, "write"), writesLeft: world.writesLeft - 1 });
  }
  return next;
}

function replaceVolume(world: World, at: number, volume: Volume, unmounted?: Volume): World {
  const machine = machineOf(world, at);
  // A volume that is mounted again hides the rejoin that was begun on the mount point.
  const hasLostMarker = machine.hasLostMarker || machine.volume.marker !== undefined || undefined;
  return withMachine(world, at, { volume, unmounted, announced: undefined, hasLostMarker });
}

export function mount(world: World, at: number): World {
  const { unmounted } = machineOf(world, at);
  return unmounted === undefined ? world : replaceVolume(world, at, unmounted);
}

/** A process restarts, a volume returns, or, within the budget, a disk is lost or not mounted. */
export function machineStates(world: World, at: number): World[] {
  const { volume, unmounted, announced } = machineOf(world, at);
  const next: World[] = [];
  if (announced !== undefined) next.push(withMachine(world, at, { announced: undefined }));
  if (unmounted !== undefined) next.push(mount(world, at));
  if (world.faultsLeft === 0 || (volume.state === "empty" && volume.marker === undefined))
    return next;
  const faulty = { ...world, faultsLeft: world.faultsLeft - 1 };
  next.push(replaceVolume(faulty, at, EMPTY, unmounted));
  // Before its member has published itself, this is an undetected rollback: a limit in ADR 27.
  const mayBeReused = volume.id !== undefined && !volume.log.includes(`start:${volume.id}`);
  if (unmounted === undefined && !mayBeReused) next.push(replaceVolume(faulty, at, EMPTY, volume));
  return next;
}
