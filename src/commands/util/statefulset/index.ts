// SPDX-License-Identifier: Apache-2.0

import { hostname } from "node:os";
import { errorText } from "../../../base/error-text.ts";
import { type Call, command } from "../../../cli/command.ts";
import { forceFlag } from "../../../cli/failures/command-reporter.ts";
import { badArguments, CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { boolFlag, textFlag, uintFlag } from "../../../cli/flags/flag.ts";
import { identityFlag, timelineFlag } from "../../../cli/flags/recovery-flags.ts";
import { UtilGroup } from "../../../cli/help/command-groups.ts";
import { REVISIONS_AHEAD } from "../../../offline/restore.ts";

const apiFlags = {
  statefulset: textFlag("name of the StatefulSet and of its ConfigMap"),
  "service-account-dir": textFlag("directory with token, ca.crt and namespace", {
    value: "/var/run/secrets/kubernetes.io/serviceaccount",
  }),
};

const sharedFlags = {
  ...apiFlags,
  "peer-urls": textFlag("peer URLs of all possible pods, by ordinal, separated by commas"),
  "root-password-file": textFlag("enable authentication, with this password for root"),
};

const metricsUrlsFlag = textFlag("URLs at which all possible pods serve /readyz and /metrics");
const listenUrlFlag = (description: string) =>
  textFlag(description, { value: "http://127.0.0.1:2382" });

/** Flags of `prepare` that it passes to `snapshot restore`. */
const RESTORE_FLAGS = ["from", "to", "timeline", "identity"] as const;

export const statefulSet = command({
  words: ["statefulset"],
  group: UtilGroup.utility,
  isOwn: true,
  summary: "Creates, scales and restarts a cluster in Kubernetes; run by the Helm chart",
  synopsis: "statefulset <subcommand>",
});

export const statefulSetPrepare = command({
  words: ["statefulset", "prepare"],
  isOwn: true,
  summary: "Creates or restores the cluster in pod 0, once per installation",
  examples: [
    "statefulset prepare --statefulset etcd --name etcd-0 --data-dir /data/etcd --peer-urls http://etcd-0.etcd:2380",
  ],
  synopsis: "prepare --statefulset <name> --name <pod> --data-dir <directory> --peer-urls <urls>",
  flags: {
    ...sharedFlags,
    name: textFlag("name of this pod"),
    "data-dir": textFlag("data directory of the member, below the root of its volume"),
    "backup-dir": textFlag("create no empty cluster while this directory has backups"),
    "backup-to": textFlag("create no empty cluster while this s3:// URL has backups"),
    snapshot: textFlag("create the cluster from this snapshot; waits until the file exists"),
    from: textFlag("create the cluster from the backups in this directory or s3:// URL"),
    to: textFlag("with --from, replay the archive to a revision, a time, or latest"),
    timeline: timelineFlag,
    identity: identityFlag,
    force: forceFlag,
    "bump-revision": uintFlag(
      "increase the snapshot's revision by this amount; unless it is set, the new revision follows from the clock",
      BigInt(REVISIONS_AHEAD),
    ),
  },
  run: prepare,
});

export const statefulSetControl = command({
  words: ["statefulset", "control"],
  isOwn: true,
  summary: "Adds and removes members and pods until the cluster has the requested size",
  examples: [
    "statefulset control --statefulset etcd --peer-urls http://etcd-0.etcd:2380 --client-urls http://etcd-0.etcd:2379 --metrics-urls http://etcd-0.etcd:2381",
  ],
  synopsis:
    "control --statefulset <name> --peer-urls <urls> --client-urls <urls> --metrics-urls <urls>",
  flags: {
    ...sharedFlags,
    "client-urls": textFlag("client URLs of the same pods"),
    "metrics-urls": metricsUrlsFlag,
    "tls-dir": textFlag("directory with ca.crt, and the client certificate in tls.crt and tls.key"),
    "restart-pods": boolFlag("also restart outdated pods, as statefulset restart does"),
    "listen-url": listenUrlFlag("responds with 200 while the cluster has the requested size"),
  },
  run: control,
});

export const statefulSetRestart = command({
  words: ["statefulset", "restart"],
  isOwn: true,
  summary: "Restarts pods whose template is outdated, one at a time, and keeps the quorum",
  examples: ["statefulset restart --statefulset etcd --metrics-urls http://etcd-0.etcd:2381"],
  synopsis: "restart --statefulset <name> --metrics-urls <urls>",
  flags: {
    ...apiFlags,
    "metrics-urls": metricsUrlsFlag,
    "listen-url": listenUrlFlag("responds with 200 while all pods are ready and up to date"),
  },
  run: restart,
});

export const statefulSetPreStop = command({
  words: ["statefulset", "pre-stop"],
  isOwn: true,
  summary: "Waits in a terminating pod until the other members are a quorum",
  examples: ["statefulset pre-stop --metrics-urls http://etcd-0.etcd:2381"],
  synopsis: "pre-stop --metrics-urls <urls>",
  flags: {
    "metrics-urls": metricsUrlsFlag,
    "service-account-dir": textFlag("directory with a token that may read the StatefulSet", {
      value: "/etc/etcd/account",
    }),
    "listen-url": listenUrlFlag("shows other pods, which use the same port, that this one waits"),
  },
  run: preStop,
});

function required({ values }: Call, name: string): string {
  const text = values.text(name);
  if (text === "") throw badArguments(`--${name} is required`);
  return text;
}

function urls(call: Call, name: string, count?: number): string[] {
  const list = required(call, name).split(",");
  const bad = list.find((url) => !/^https?:\/\//.test(url) || !URL.canParse(url));
  if (bad !== undefined) throw badArguments(`--${name}: ${JSON.stringify(bad)} is not an HTTP URL`);
  if (list.length !== (count ?? list.length)) throw badArguments(`--${name} needs ${count} URLs`);
  return list;
}

const statusUrl = (call: Call): URL => new URL(urls(call, "listen-url", 1).join());
const loadWork = () => import("../../../statefulset/index.ts");

/** The ordinal at the end of a pod's name. */
function ordinalOf(pod: string): number {
  const ordinal = /-(\d+)$/.exec(pod)?.[1];
  if (ordinal === undefined) throw badArguments(`${pod} is not the name of a StatefulSet's pod`);
  return Number(ordinal);
}

async function inPod(call: Call) {
  const name = required(call, "statefulset");
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = call.environment;
  if (!host || !port) {
    throw badArguments("KUBERNETES_SERVICE_HOST or _PORT is not set: this command runs in a pod");
  }
  // Process 1 of a container has no default action for signals.
  process.once("SIGTERM", () => process.exit(ExitCode.interrupted));
  const work = await loadWork();
  const accountDir = call.values.text("service-account-dir");
  const api = new work.KubernetesApi({ host, port, accountDir });
  return { work, api, name, log: (text: string): void => call.terminal.error(`${text}\n`) };
}

function fail(cause: unknown): never {
  throw new CommandFailure(ExitCode.error, errorText(cause), { cause });
}

function restoreCommand({ values }: Call): string[] {
  const [snapshot, from] = [values.text("snapshot"), values.text("from")];
  if (snapshot === "" && from === "") return [];
  if (snapshot !== "" && from !== "") throw badArguments("set either --snapshot or --from");
  const given = RESTORE_FLAGS.filter((name) => values.text(name) !== "");
  const bump = `--bump-revision=${values.bigint("bump-revision")}`;
  return [
    ...[process.execPath, `${process.argv[1]}`, "util", "snapshot", "restore"],
    ...(snapshot === "" ? [] : [snapshot]),
    ...given.map((name) => `--${name}=${values.text(name)}`),
    ...(values.bool("force") ? ["--force"] : []),
    // Without the flag, the revision follows from the clock.
    ...(values.changed("bump-revision") ? [bump] : []),
  ];
}

async function prepare(call: Call): Promise<number> {
  const { values } = call;
  const [pod, dataDir] = [required(call, "name"), required(call, "data-dir")];
  const peerUrls = urls(call, "peer-urls");
  const ordinal = ordinalOf(pod);
  const peerUrl = peerUrls[ordinal];
  // kubectl scale has added this pod, and the controller will remove it.
  if (peerUrl === undefined) return ExitCode.success;
  const { work, api, name, log } = await inPod(call);
  const { prepareVolume } = await work.loadPrepare();
  await prepareVolume({
    release: new work.Release(api, name, peerUrls.length),
    ordinal,
    name: pod,
    peerUrl,
    dataDir,
    backupDir: values.text("backup-dir"),
    bucket: values.text("backup-to"),
    snapshot: values.text("snapshot"),
    passwordFile: values.text("root-password-file"),
    restoreCommand: restoreCommand(call),
    log,
  }).catch(fail);
  return ExitCode.success;
}

async function control(call: Call): Promise<number> {
  const peerUrls = urls(call, "peer-urls");
  const { work, api, name, log } = await inPod(call);
  const release = new work.Release(api, name, peerUrls.length);
  const pods = new work.Pods(api, name);
  const metricsUrls = urls(call, "metrics-urls", peerUrls.length);
  const scaler = new work.Scaler({
    release,
    pods,
    peerUrls,
    clientUrls: urls(call, "client-urls", peerUrls.length),
    metricsUrls,
    tlsDir: call.values.text("tls-dir"),
    passwordFile: call.values.text("root-password-file"),
    log,
  });
  const rollout = call.values.bool("restart-pods")
    ? new work.Rollout(pods, metricsUrls)
    : undefined;
  const step = () => (rollout ? work.scaleAndRestart(release, scaler, rollout) : scaler.step());
  return work.runController({ step, statusUrl: statusUrl(call), log }).catch(fail);
}

async function restart(call: Call): Promise<number> {
  const metricsUrls = urls(call, "metrics-urls");
  const { work, api, name, log } = await inPod(call);
  const rollout = new work.Rollout(new work.Pods(api, name), metricsUrls);
  const step = () => rollout.step();
  return work.runController({ step, statusUrl: statusUrl(call), log }).catch(fail);
}

async function preStop(call: Call): Promise<number> {
  const metricsUrls = urls(call, "metrics-urls");
  // The kubelet expands no variables in a hook's command.
  const pod = hostname();
  const ordinal = ordinalOf(pod);
  const work = await loadWork();
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = call.environment;
  const accountDir = call.values.text("service-account-dir");
  const api = host && port ? new work.KubernetesApi({ host, port, accountDir }) : undefined;
  const fate = async () => (api ? work.podFate(api, pod) : "unknown");
  const options = { ordinal, metricsUrls, statusUrl: statusUrl(call), fate };
  call.terminal.error(`the server may stop: ${await work.awaitStop(options).catch(fail)}\n`);
  return ExitCode.success;
}
