// SPDX-License-Identifier: Apache-2.0

import { execFile, spawn } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { auditFlags, KubeApiserver } from "../support/harness/kube-apiserver.ts";
import type { SeededRandom } from "../support/harness/seeded-random.ts";
import { runPrograms, sender } from "./programs.ts";
import type { Command } from "./recording.ts";
import { Relay } from "./relay.ts";
import { CHART, NAMESPACES, SETUP, STORIES, type Step } from "./stories.ts";
import { stopping, until, type WatchedEtcd } from "./watched-etcd.ts";

/** The stories that are under way at one time. */
const ACTIVE_STORIES = 4;
const PAUSE_MS = { usual: 3000, long: 23_000, overlapMax: 1500, slowWriteMax: 2500 };
const COMMAND_MS_MAX = 90_000;

const ENCRYPTION = {
  apiVersion: "apiserver.config.k8s.io/v1",
  kind: "EncryptionConfiguration",
  resources: [
    {
      resources: ["secrets"],
      providers: [{ secretbox: { keys: [{ name: "k", secret: btoa("k".repeat(32)) }] } }],
    },
  ],
};

export interface Stage {
  readonly etcd: WatchedEtcd;
  readonly directory: string;
  readonly random: SeededRandom;
  readonly stack: AsyncDisposableStack;
}

export async function recordKubernetes(stage: Stage, isEncrypted: boolean): Promise<Command[]> {
  const { etcd, directory, stack } = stage;
  mkdirSync(join(directory, "chart", "templates"), { recursive: true });
  for (const [name, text] of Object.entries(CHART))
    writeFileSync(join(directory, "chart", name), text);
  const [encryption, kubeconfig] = [join(directory, "encryption"), join(directory, "kubeconfig")];
  writeFileSync(encryption, JSON.stringify(ENCRYPTION));
  const flags = isEncrypted ? [`--encryption-provider-config=${encryption}`] : [];
  const server = await KubeApiserver.start([etcd.url], directory, [
    ...flags,
    ...auditFlags(directory),
  ]);
  stack.defer(() => server.stop());
  writeFileSync(kubeconfig, server.kubeconfig);
  const relay = stack.use(new Relay(etcd, server.kubeconfig));
  await relay.listen();
  await run(stage, relay, SETUP, false);
  const words = [
    `--kubeconfig=${kubeconfig}`,
    `--flex-volume-plugin-dir=${directory}`,
    "--secure-port=0",
    // The node sends no heartbeats, so its pods would be evicted.
    "--controllers=*,-nodelifecycle",
  ];
  stack.use(stopping(spawn("kube-controller-manager", words, { stdio: "ignore" }), "SIGKILL"));
  await until("the controllers", () =>
    server.succeeds("GET", "/api/v1/namespaces/ops/serviceaccounts/default", undefined, 5000),
  );
  await sleep(PAUSE_MS.long);
  await Promise.race([runPrograms(server, relay.url), playStories(stage, relay)]);
  relay.attributeDeletes();
  return [...relay.sessions.values()].map(({ command }) => command);
}

/** Commands run alone, overlap with another person's, follow each other as in a script, or are slow. */
async function playStories(stage: Stage, relay: Relay): Promise<void> {
  const { random } = stage;
  let stories = STORIES.map((story, at) => story(`app${at}`, random.pick(NAMESPACES)));
  const latest = new Map<Step[], Command>();
  const next = async (story: Step[], isSlow = false): Promise<void> => {
    const step = story.shift();
    if (step?.kind === "undo") await undo(stage, relay, latest.get(story));
    else if (step !== undefined) latest.set(story, await run(stage, relay, step, isSlow));
  };
  while (stories.length > 0) {
    const active = stories.slice(0, ACTIVE_STORIES);
    const story = random.pick(active);
    const other = active.find((each) => each !== story) ?? [];
    const manner = random.pick(["alone", "alone", "alone", "overlap", "script", "slow"]);
    const offsetMs = random.intBelow(PAUSE_MS.overlapMax);
    await Promise.all([
      next(story, manner === "slow"),
      manner === "overlap" && sleep(offsetMs).then(() => next(other)),
    ]);
    if (manner === "script") await next(story);
    stories = stories.filter((each) => each.length > 0);
    await sleep(random.chance(15) ? PAUSE_MS.long : PAUSE_MS.usual);
  }
}

/** An undo bypasses the API server, and prints its revisions itself. */
async function undo({ etcd }: Stage, relay: Relay, mistake: Command | undefined): Promise<void> {
  // The watch must have received the mistake's deletes.
  await sleep(PAUSE_MS.usual);
  relay.attributeDeletes();
  const words = `undo --revisions ${mistake?.revisions.join()} --yes -w json --endpoints ${etcd.url}`;
  const { stdout } = await promisify(execFile)("bash", ["-c", `etcdx ${words} || true`]);
  const records = stdout.split("\n").filter((line) => line !== "");
  const revisions = records.flatMap((line) => JSON.parse(line).revisions ?? []);
  const command: Command = { text: `etcdx undo: ${mistake?.text}`, actor: "person", revisions };
  console.log(command.text);
  relay.sessions.set(`command-${relay.sessions.size}`, { command, delayMs: () => 0 });
}

async function run(
  { directory, random }: Stage,
  relay: Relay,
  step: Exclude<Step, { kind: "undo" }>,
  isSlow: boolean,
): Promise<Command> {
  const user = `command-${relay.sessions.size}`;
  const manager = step.kind === "shell" ? step.manager : undefined;
  const actor = step === SETUP ? "setup" : step.kind === "sync" ? "gitops" : "person";
  const notes = `${manager ? ` (as ${manager})` : ""}${isSlow ? " (slow)" : ""}`;
  const command: Command = { text: step.text + notes, user, actor, revisions: [] };
  relay.sessions.set(user, {
    command,
    delayMs: () => (isSlow ? random.intBelow(PAUSE_MS.slowWriteMax) : 0),
    manager,
  });
  console.log(command.text);
  if (step.kind === "sync") {
    await step.run(sender(relay.url, "argocd-controller", user));
    return command;
  }
  const config = {
    clusters: [{ name: "c", cluster: { server: relay.url } }],
    users: [{ name: "u", user: { as: user } }],
    contexts: [{ name: "c", context: { cluster: "c", user: "u" } }],
    "current-context": "c",
  };
  const env = { PATH: process.env["PATH"], HOME: directory, KUBECONFIG: join(directory, user) };
  writeFileSync(env.KUBECONFIG, JSON.stringify(config), { mode: 0o600 });
  const options = { cwd: directory, env, timeout: COMMAND_MS_MAX };
  const running = promisify(execFile)("bash", ["-c", step.text], options);
  const items = step.input ?? [];
  running.child.stdin?.end(items.map((item) => JSON.stringify(item)).join("\n"));
  // A command that fails is part of a real history too.
  await running.catch((error: unknown) => console.error(String(error)));
  return command;
}
