// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery
//
// Mistakes with kubectl and Helm, each found by `changes` and reverted by one undo, while the controllers run.

import { execFile, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { root } from "../../integration/docs/pages.ts";
import { KubeApiserver } from "../../support/harness/kube-apiserver.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { RecordedCluster } from "../backup/recorded-cluster.ts";
import { ETCD } from "../observer/observed-cluster.ts";
import { chartFiles, MISTAKES, type Mistake, SETUP, STILL_WORKS } from "./kubernetes-mistakes.ts";

const POLL = { interval: 500, timeout: 60_000 };
/** The number of mistakes that precede the restore. */
const BEFORE_RESTORE = 10;
const hasPrograms = ["helm", "kubectl", "kube-apiserver", "kube-controller-manager"].every(
  (program) => spawnSync(program, ["--help"]).status === 0,
);

const ENCRYPTION = JSON.stringify({
  apiVersion: "apiserver.config.k8s.io/v1",
  kind: "EncryptionConfiguration",
  resources: [
    {
      resources: ["secrets"],
      providers: [{ secretbox: { keys: [{ name: "k", secret: btoa("k".repeat(32)) }] } }],
    },
  ],
});

const COMPRESSION = JSON.stringify({
  apiVersion: "apiserver.config.k8s.io/v1alpha1",
  kind: "StorageCompressionConfiguration",
  compressionResources: [{ resources: ["*.*"], algorithm: "Deflate" }],
});
/** From Kubernetes 1.38 on. */
const canCompress =
  hasPrograms &&
  spawnSync("kube-apiserver", ["--help"]).stdout.includes("--storage-compression-config");

/** An operator that writes one object all the time. */
const OTHER_WRITES = `while sleep 1; do
  kubectl -n default annotate cm pulse --overwrite --field-manager=operator at=$((++count))
done`;

const KINDS = "ns,crd,widgets,cm,secrets,deploy,svc,clusterroles";
/** What controllers and the operator maintain. */
const MAINTAINED_FIELDS =
  /^(status|generation|resourceVersion|managedFields|deployment\.kubernetes\.io\/revision)$/;
const MAINTAINED_OBJECTS = /^(kube-root-ca\.crt|pulse|system:.*|admin|edit|view)$/;

interface ApiObject {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string };
}

/** Returns what stops it. */
function background(command: string, words: readonly string[], env: NodeJS.ProcessEnv) {
  const child = spawn(command, words, { stdio: "ignore", env });
  const exited = once(child, "exit");
  const stop = async (): Promise<void> => {
    child.kill("SIGKILL");
    await exited;
  };
  onTestFinished(stop);
  return stop;
}

/** Reports each new pod as ready, as a kubelet would, so that the endpoint controllers write too. */
async function startPods(server: KubeApiserver): Promise<void> {
  let count = 0;
  for await (const { type, object } of server.watch("/api/v1/pods?watch=1&resourceVersion=0")) {
    if (type !== "ADDED") continue;
    const { name, namespace } = (object as unknown as ApiObject).metadata;
    const ip = `10.1.0.${(count++ % 250) + 1}`;
    const conditions = [{ type: "Ready", status: "True" }];
    const status = { phase: "Running", podIP: ip, podIPs: [{ ip }], conditions };
    const path = `/api/v1/namespaces/${namespace}/pods/${name}/status?fieldManager=kubelet`;
    // Without a resource version, the write is unconditional. It fails only if the pod is gone.
    const metadata = { ...object.metadata, resourceVersion: undefined };
    await server.succeeds("PUT", path, { ...object, metadata, status }, POLL.timeout);
  }
}

/** An API server on etcd with its controllers, and a shell that reaches both. */
async function startKubernetes(hasArchive: boolean, compresses = false) {
  const recorded = await RecordedCluster.create([ETCD]);
  if (hasArchive) await recorded.start();
  const cwd = tempDir();
  mkdirSync(join(cwd, "chart", "templates"), { recursive: true });
  const files = { ...chartFiles, encryption: ENCRYPTION, compression: COMPRESSION };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  const flags = hasArchive ? [`--encryption-provider-config=${join(cwd, "encryption")}`] : [];
  if (compresses)
    flags.push(
      `--storage-compression-config=${join(cwd, "compression")}`,
      "--min-compatibility-version=1.38",
    );
  const env = {
    PATH: `${join(root, "bin")}:${process.env["PATH"]}`,
    HOME: cwd,
    KUBECONFIG: join(cwd, "kubeconfig"),
    ETCDCTL_ENDPOINTS: recorded.cluster.endpoints.join(),
  };
  const sh = async (script: string) =>
    (await promisify(execFile)("bash", ["-ec", script], { cwd, env, maxBuffer: 1e8 })).stdout;
  const startControlPlane = async () => {
    const server = await KubeApiserver.start(recorded.cluster.endpoints, cwd, flags);
    onTestFinished(() => server.stop());
    writeFileSync(env.KUBECONFIG, server.kubeconfig, { mode: 0o600 });
    // Stopping the API server resets the watch.
    startPods(server).catch(() => {});
    const own = ["--secure-port=0", `--flex-volume-plugin-dir=${tempDir()}`];
    const stopControllers = background(
      "kube-controller-manager",
      [`--kubeconfig=${env.KUBECONFIG}`, ...own],
      env,
    );
    return () => Promise.all([stopControllers(), server.stop()]);
  };
  const stopControlPlane = await startControlPlane();
  await sh(SETUP);
  background("bash", ["-c", OTHER_WRITES], env);
  const restore = async () => {
    await stopControlPlane();
    await restoreInPlace(recorded);
    await startControlPlane();
  };
  return { recorded, sh, restore };
}

/** Replaces the member's data with the archive's latest state, and waits until that has a timeline. */
async function restoreInPlace(recorded: RecordedCluster): Promise<void> {
  const { name, dataDir, peerUrl } = recorded.cluster.member(0);
  await recorded.restorable();
  await recorded.cluster.kill(0);
  rmSync(dataDir, { recursive: true });
  const { status, stderr } = await recorded.restore(
    "latest",
    ...["--format=go", `--name=${name}`, `--data-dir=${dataDir}`],
    ...[`--initial-cluster=${name}=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`],
  );
  expect(status, stderr).toBe(0);
  await recorded.cluster.run(0);
  await expect.poll(() => new Set(recorded.log.match(/"timeline":"[^"]*"/g)).size, POLL).toBe(2);
}

/** The objects as the API serves them, and the images of the pods. */
async function served(sh: (script: string) => Promise<string>) {
  const text = await sh(`kubectl get -A ${KINDS},pods -o json`);
  const { items }: { items: ApiObject[] } = JSON.parse(text, (name, value) =>
    MAINTAINED_FIELDS.test(name) ? undefined : value,
  );
  const pods = items.filter(({ kind }) => kind === "Pod");
  const objects = items
    .filter((each) => !pods.includes(each) && !MAINTAINED_OBJECTS.test(each.metadata.name))
    .map((each) => [`${each.kind} ${each.metadata.namespace}/${each.metadata.name}`, each]);
  return { ...Object.fromEntries(objects), images: JSON.stringify(pods).match(/"image":"[^"]*"/g) };
}

type Kubernetes = Awaited<ReturnType<typeof startKubernetes>>;

async function untilReady({ sh }: Kubernetes) {
  await expect.poll(async () => (await served(sh)).images, POLL).toHaveLength(5);
  await sh("kubectl wait -A pods --all --for=condition=Ready");
  return served(sh);
}

/** Without an archive, only two renewals of a lease prove a pause. Before them, a delete joins the line of an undo. */
async function untilPauseIsProven({ sh }: Kubernetes): Promise<void> {
  const lease = "kubectl -n kube-system get lease kube-controller-manager";
  const renewals = new Set<string>();
  const count = async () => renewals.add(await sh(`${lease} -o jsonpath={.spec.renewTime}`)).size;
  await expect.poll(count, POLL).toBeGreaterThan(2);
}

/** Finds the mistake as the newest line. If the undo is uncertain of it, this runs the command for that line. */
async function revert({ sh }: Kubernetes, { command, what }: Mistake, from: string) {
  // The operator's first writes are listed too, until they prove to be frequent.
  const newest = JSON.parse(
    await sh(`etcdx changes -w json ${from} >list; grep -v pulse list | grep -m1 by.:`),
  );
  expect.soft(newest.what, `${command}\n${await sh("head -5 list")}`).toMatch(what);
  await sh(`etcdx undo --change ${newest.change} --yes ${from} 2>error && exit
    listed=$(sed -nE 's/^  (as listed|all of them): //p' error | head -1)
    [ -n "$listed" ] || { cat error >&2; exit 1; }
    eval "$listed --yes"`);
}

const withPrograms = test.runIf(orLeftOut(hasPrograms, "the programs of Kubernetes are missing"));

withPrograms("an apply and an upgrade are found and reverted", { tags: ["thorough"] }, async () => {
  const kubernetes = await startKubernetes(false);
  const before = await untilReady(kubernetes);
  for (const mistake of MISTAKES.filter(({ command }) => / (apply|upgrade) /.test(command))) {
    await kubernetes.sh(mistake.command);
    await revert(kubernetes, mistake, "");
    await expect.poll(() => served(kubernetes.sh), POLL).toEqual(before);
  }
});

withPrograms.each([
  { name: "the cluster's history", hasArchive: false },
  { name: "an archive, with encrypted Secrets and a restore", hasArchive: true },
])(
  "each mistake is found in $name, and reverted",
  { timeout: 1_800_000 },
  async ({ hasArchive }) => {
    const compresses = canCompress && !hasArchive;
    const kubernetes = await startKubernetes(hasArchive, compresses);
    const { recorded, sh, restore } = kubernetes;
    const from = hasArchive ? `--from ${recorded.dataDir}` : "";
    const before = await untilReady(kubernetes);
    const stored = await sh("etcdx ctl get /registry/deployments/shop/web --print-value-only");
    expect(stored.startsWith("\0k8s")).toBe(compresses);
    for (const [at, mistake] of MISTAKES.entries()) {
      const { command } = mistake;
      if (hasArchive && at === BEFORE_RESTORE) await restore();
      if (!hasArchive && / (delete|replace) /.test(command)) await untilPauseIsProven(kubernetes);
      await sh(command);
      expect(await served(sh).catch(() => undefined), command).not.toEqual(before);
      if (hasArchive) {
        await recorded.restorable();
        await recorded.compact();
      }
      await revert(kubernetes, mistake, from);
      await expect.poll(() => served(sh), { ...POLL, message: command }).toEqual(before);
    }
    await sh(STILL_WORKS);
    expect(await sh("helm -n apps history site -o json")).toMatch(
      /^\[\{"revision":1,[^}]*"superseded"[^}]*\},\{"revision":2,[^}]*"deployed"[^}]*\}\]/,
    );
  },
);
