// SPDX-License-Identifier: Apache-2.0

import { errorText } from "../../../base/error-text.ts";
import { type Call, command } from "../../../cli/command.ts";
import { badArguments, CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { textFlag, uintFlag } from "../../../cli/flags/flag.ts";
import { UtilGroup } from "../../../cli/help/command-groups.ts";
import { REVISIONS_AHEAD } from "../../../offline/restore.ts";

const sharedFlags = {
  statefulset: textFlag("name of the StatefulSet and of its ConfigMap"),
  "peer-urls": textFlag("peer URLs of all possible pods, by ordinal, separated by commas"),
  "root-password-file": textFlag("enable authentication, with this password for root"),
  "service-account-dir": textFlag("directory with token, ca.crt and namespace", {
    value: "/var/run/secrets/kubernetes.io/serviceaccount",
  }),
};

export const statefulSet = command({
  words: ["statefulset"],
  group: UtilGroup.utility,
  isOwn: true,
  summary: "Creates and scales a cluster in Kubernetes; run by the Helm chart",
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
    snapshot: textFlag("create the cluster from this snapshot; waits until the file exists"),
    "bump-revision": uintFlag(
      "increase the snapshot's revision by this amount",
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
    "metrics-urls": textFlag("URLs at which the same pods serve /readyz"),
    "tls-dir": textFlag("directory with ca.crt, and the client certificate in tls.crt and tls.key"),
    "listen-url": textFlag("responds with 200 while the cluster has the requested size", {
      value: "http://127.0.0.1:2382",
    }),
  },
  run: control,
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

async function inPod(call: Call) {
  const name = required(call, "statefulset");
  const peerUrls = urls(call, "peer-urls");
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = call.environment;
  if (!host || !port) {
    throw badArguments("KUBERNETES_SERVICE_HOST or _PORT is not set: this command runs in a pod");
  }
  // Process 1 of a container has no default action for signals.
  process.once("SIGTERM", () => process.exit(ExitCode.interrupted));
  const work = await import("../../../statefulset/index.ts");
  const accountDir = call.values.text("service-account-dir");
  const options = {
    release: new work.Release({ name, podsMax: peerUrls.length, host, port, accountDir }),
    peerUrls,
    passwordFile: call.values.text("root-password-file"),
    log: (text: string): void => call.terminal.error(`${text}\n`),
  };
  return { work, options };
}

function fail(cause: unknown): never {
  throw new CommandFailure(ExitCode.error, errorText(cause), { cause });
}

async function prepare(call: Call): Promise<number> {
  const [name, dataDir] = [required(call, "name"), required(call, "data-dir")];
  if (name !== `${required(call, "statefulset")}-0`) return ExitCode.success;
  const { work, options } = await inPod(call);
  await work
    .prepareVolume({
      ...options,
      name,
      dataDir,
      peerUrl: options.peerUrls[0] ?? "",
      backupDir: call.values.text("backup-dir"),
      snapshot: call.values.text("snapshot"),
      bumpRevision: Number(call.values.bigint("bump-revision")),
    })
    .catch(fail);
  return ExitCode.success;
}

async function control(call: Call): Promise<number> {
  const { work, options } = await inPod(call);
  const count = options.peerUrls.length;
  return work
    .runController({
      ...options,
      clientUrls: urls(call, "client-urls", count),
      metricsUrls: urls(call, "metrics-urls", count),
      tlsDir: call.values.text("tls-dir"),
      statusUrl: new URL(urls(call, "listen-url", 1).join()),
    })
    .catch(fail);
}
