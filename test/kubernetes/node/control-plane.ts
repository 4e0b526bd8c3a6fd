// SPDX-License-Identifier: Apache-2.0
//
// `kubeadm init`, with etcdx as the store. Add-ons run as processes, since they have no images here.

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { NODE_ADDRESS, POD_SUBNET, SERVICE_SUBNET } from "./confine.ts";
import { KUBEADM_TAG, PAUSE_IMAGE, REGISTRY } from "./images.ts";
import { CONTAINERD, daemon, KUBERNETES_BIN, shell, untilSuccess } from "./programs.ts";

export const KUBECONFIG = "/etc/kubernetes/super-admin.conf";
const VOLUME_PLUGINS = "/var/lib/kubelet/volume-plugins";
/** Volumes are not reused, so this is enough for all tests together. */
const VOLUMES = 200;

export async function startContainerd(): Promise<void> {
  const ipam = { type: "host-local", subnet: POD_SUBNET };
  const bridge = {
    type: "bridge",
    bridge: "pods",
    isDefaultGateway: true,
    hairpinMode: true,
    ipam,
  };
  mkdirSync("/etc/cni/net.d", { recursive: true });
  const network = { cniVersion: "0.4.0", name: "pods", plugins: [bridge] };
  writeFileSync("/etc/cni/net.d/pods.conflist", JSON.stringify(network));
  writeFileSync(
    "/etc/containerd.toml",
    `version = 2
    disabled_plugins = ["io.containerd.internal.v1.opt"]
    [plugins."io.containerd.grpc.v1.cri"]
    sandbox_image = "${PAUSE_IMAGE}"
    disable_apparmor = true
    restrict_oom_score_adj = true
    cni.bin_dir = "${join(CONTAINERD, "lib/cni")}"`,
  );
  daemon("containerd", "--config=/etc/containerd.toml");
  await untilSuccess("ctr version");
}

function component(flags: Record<string, string>): object {
  const path = { hostPath: KUBERNETES_BIN, mountPath: KUBERNETES_BIN };
  return {
    extraArgs: Object.entries(flags).map(([name, value]) => ({ name, value })),
    extraVolumes: [{ name: "programs", readOnly: true, ...path }],
  };
}

function kubeadmConfiguration(kubernetesVersion: string, openFilesMax: number): object[] {
  const apiVersion = "kubeadm.k8s.io/v1beta4";
  const init = {
    localAPIEndpoint: { advertiseAddress: NODE_ADDRESS },
    nodeRegistration: { name: "node", criSocket: "unix:///run/containerd/containerd.sock" },
    skipPhases: ["preflight", "mark-control-plane", "kubelet-finalize", "addon"],
  };
  const cluster = {
    kubernetesVersion,
    imageRepository: "localhost",
    encryptionAlgorithm: "ECDSA-P256",
    networking: { serviceSubnet: SERVICE_SUBNET },
    etcd: { local: { imageRepository: REGISTRY, imageTag: KUBEADM_TAG } },
    apiServer: component({}),
    scheduler: component({ "leader-elect": "false" }),
    controllerManager: component({
      "leader-elect": "false",
      "node-monitor-grace-period": "10m",
      "flex-volume-plugin-dir": VOLUME_PLUGINS,
    }),
  };
  const kubelet = {
    address: NODE_ADDRESS,
    clusterDNS: [NODE_ADDRESS],
    resolvConf: "",
    cgroupDriver: "cgroupfs",
    cgroupRoot: "/pods",
    enforceNodeAllocatable: ["none"],
    failSwapOn: false,
    oomScoreAdj: 0,
    maxOpenFiles: openFilesMax,
    makeIPTablesUtilChains: false,
    volumePluginDir: VOLUME_PLUGINS,
    // A machine with little free space must not evict pods or delete the images.
    evictionHard: { "nodefs.available": "0%" },
    imageGCHighThresholdPercent: 100,
    localStorageCapacityIsolation: false,
  };
  return [
    { apiVersion, kind: "InitConfiguration", ...init },
    { apiVersion, kind: "ClusterConfiguration", ...cluster },
    { apiVersion: "kubelet.config.k8s.io/v1beta1", kind: "KubeletConfiguration", ...kubelet },
  ];
}

export async function startControlPlane(kubernetesVersion: string): Promise<void> {
  const documents = kubeadmConfiguration(kubernetesVersion, Number(await shell("ulimit -Hn")));
  writeFileSync("/etc/kubeadm.yaml", documents.map((each) => stringify(each)).join("---\n"));
  const startKubelet = async (): Promise<void> => {
    await untilSuccess("test -s /var/lib/kubelet/config.yaml");
    const files = [
      "--config=/var/lib/kubelet/config.yaml",
      "--kubeconfig=/etc/kubernetes/kubelet.conf",
    ];
    daemon("kubelet", ...files, `--node-ip=${NODE_ADDRESS}`);
  };
  await Promise.all([shell("kubeadm init --config /etc/kubeadm.yaml"), startKubelet()]);

  const proxy = ["--proxy-mode=nftables", "--conntrack-max-per-core=0", "--oom-score-adj=0"];
  daemon("kube-proxy", `--kubeconfig=${KUBECONFIG}`, `--cluster-cidr=${POD_SUBNET}`, ...proxy);
  const zone = `kubernetes cluster.local in-addr.arpa {\nkubeconfig ${KUBECONFIG}\n}`;
  writeFileSync("/etc/Corefile", `. {\nbind ${NODE_ADDRESS}\n${zone}\n}\n`);
  daemon("coredns", "-conf=/etc/Corefile");
  await shell("kubectl create -f -", JSON.stringify(storage()));
  await untilSuccess(`kubectl wait --for=condition=Ready node/node && kubectl get serviceaccount default
    getent hosts kubernetes.default.svc.cluster.local`);
  // A kernel may lack what only a pod's network or a Service needs.
  const connect = `const retry = () => net.connect(443, "kubernetes.default.svc", process.exit)
    .on("error", () => setTimeout(retry, 250)); retry()`;
  await shell(`kubectl run network --image etcdx --image-pull-policy Never --restart Never -- node -e '${connect}'
    kubectl wait pod/network --for jsonpath={.status.phase}=Succeeded --timeout 90s`);
}

/** A default StorageClass of local volumes, each in `/var/volumes/<name>`. */
function storage(): object {
  const annotations = { "storageclass.kubernetes.io/is-default-class": "true" };
  const storageClass = {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: "local", annotations },
    provisioner: "kubernetes.io/no-provisioner",
    volumeBindingMode: "WaitForFirstConsumer",
    allowVolumeExpansion: true,
  };
  const onNode = { key: "kubernetes.io/hostname", operator: "In", values: ["node"] };
  const volumes = Array.from({ length: VOLUMES }, (_, at) => {
    const path = `/var/volumes/v${at}`;
    mkdirSync(path, { recursive: true });
    const spec = {
      capacity: { storage: "100Gi" },
      accessModes: ["ReadWriteOnce"],
      storageClassName: "local",
      local: { path },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } },
    };
    return { apiVersion: "v1", kind: "PersistentVolume", metadata: { name: `v${at}` }, spec };
  });
  return { apiVersion: "v1", kind: "List", items: [storageClass, ...volumes] };
}
