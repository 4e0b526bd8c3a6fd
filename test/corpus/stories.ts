// SPDX-License-Identifier: Apache-2.0
//
// What people and a GitOps controller do to a cluster. A story is the life of one application.

import type { Send } from "./programs.ts";

export type Step =
  | {
      readonly kind: "shell";
      readonly text: string;
      readonly input?: readonly object[];
      readonly manager?: string | undefined;
    }
  | { readonly kind: "sync"; readonly text: string; readonly run: (send: Send) => Promise<void> }
  | { readonly kind: "undo" };

/** Reverts the previous step of its story. */
const UNDO: Step = { kind: "undo" };

export type Story = (name: string, namespace: string) => Step[];

export const NAMESPACES = ["shop", "billing", "ops"];

const shell = (text: string, ...input: object[]) => ({ kind: "shell", text, input }) as const;

const object = (kind: string, name: string, app: string, more: object = {}) => ({
  apiVersion: { Deployment: "apps/v1", Database: "example.com/v1" }[kind] ?? "v1",
  kind,
  metadata: { name, labels: { app } },
  ...more,
});

const pod = (image: string, more: object = {}) => ({
  nodeName: "node",
  containers: [{ name: "c", image }],
  ...more,
});

const deployment = (app: string, version: number | string) =>
  object("Deployment", app, app, {
    spec: {
      replicas: 2,
      selector: { matchLabels: { app } },
      template: { metadata: { labels: { app } }, spec: pod(`app:${version}`) },
    },
  });

const settings = (name: string, app: string, version: number | string) =>
  object("ConfigMap", name, app, { data: { version: `v${version}` } });

const application = (app: string, version: number | string) => [
  settings(app, app, version),
  deployment(app, version),
  object("Service", app, app, { spec: { selector: { app }, ports: [{ port: 80 }] } }),
  object("Secret", app, app, { stringData: { version: `v${version}` } }),
];

const definition = (group: string, version: string, kind: string, subresources: object) => ({
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: `${kind.toLowerCase()}s.${group}` },
  spec: {
    group,
    scope: "Namespaced",
    names: { kind, plural: `${kind.toLowerCase()}s` },
    versions: [
      {
        name: version,
        served: true,
        storage: true,
        subresources,
        schema: {
          openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true },
        },
      },
    ],
  },
});

export const SETUP = shell(
  "kubectl create -f - && kubectl wait --for=condition=Established crd --all",
  ...NAMESPACES.map((name) => object("Namespace", name, "all")),
  object("Node", "node", "all"),
  definition("example.com", "v1", "Database", { status: {} }),
  definition("cilium.io", "v2", "CiliumEndpoint", {}),
);

const [RELEASE, VERSION] = ["{{ .Release.Name }}", "{{ .Values.v }}"];
const HOOK = {
  apiVersion: "batch/v1",
  kind: "Job",
  metadata: { name: `${RELEASE}-migrate`, annotations: { "helm.sh/hook": "pre-upgrade" } },
  spec: { template: { spec: pod("migrate", { restartPolicy: "Never" }) } },
};

/** Each version has a ConfigMap of its own, so an upgrade creates, changes and deletes objects. */
export const CHART = {
  "Chart.yaml": "apiVersion: v2\nname: app\nversion: 1.0.0\n",
  "templates/all.yaml": [
    ...application(RELEASE, VERSION),
    settings(`${RELEASE}-v${VERSION}`, RELEASE, VERSION),
    HOOK,
  ]
    .map((each) => `---\n# An object.\n${JSON.stringify(each)}\n`)
    .join(""),
};

const applied: Story = (app, namespace) => {
  const kubectl = `kubectl -n ${namespace}`;
  const prune = `--prune -l app=${app} --prune-allowlist=core/v1/ConfigMap`;
  return [
    shell(`${kubectl} apply -f -`, ...application(app, 1), settings(`${app}-flags`, app, 1)),
    shell(`${kubectl} set image deployment/${app} c=app:bad`),
    shell(`${kubectl} scale deployment ${app} --replicas=1`),
    shell(`${kubectl} apply ${prune} -f -`, ...application(app, 2)),
    shell(`${kubectl} patch configmap ${app} -p '{"data":{"debug":"on"}}'`),
    shell(`${kubectl} delete -f -`, ...application(app, 2)),
  ];
};

const edited: Story = (app, namespace) => {
  const kubectl = `kubectl -n ${namespace}`;
  return [
    shell(`${kubectl} create -f -`, ...["a", "b", "c"].map((at) => settings(app + at, app, 1))),
    shell(`${kubectl} patch configmap ${app}a -p '{"data":{"version":"bad"}}'`),
    shell(`${kubectl} label configmap -l app=${app} team=x`),
    shell(`${kubectl} create secret generic ${app} --from-literal=a=b`),
    shell(`${kubectl} label configmap ${app}b team-`),
    shell(`${kubectl} replace --force -f -`, settings(`${app}c`, app, 2)),
    shell(`${kubectl} delete configmap ${app}a ${app}b`),
    shell(`${kubectl} delete secret ${app}`),
  ];
};

const operated: Story = (app, namespace) => [
  shell(`kubectl -n ${namespace} apply -f -`, object("Database", app, app, { spec: { size: 1 } })),
  shell(`kubectl -n ${namespace} patch database ${app} --type=merge -p '{"spec":{"size":9}}'`),
  shell(`kubectl -n ${namespace} delete database ${app}`),
];

const temporary: Story = (app) => [
  shell(`kubectl create namespace ${app}`),
  shell(`kubectl -n ${app} apply --server-side -f -`, ...application(app, 1)),
  shell(`kubectl delete namespace ${app} --wait=false`),
];

const released =
  (helm: string, manager?: string): Story =>
  (app, namespace) =>
    [
      `install ${app} chart --set v=1`,
      `upgrade ${app} chart --set v=2 --wait`,
      `rollback ${app}`,
      `uninstall ${app}`,
    ].map((words) => ({ kind: "shell", text: `${helm} -n ${namespace} ${words}`, manager }));

/** Each commit after the first prunes the ConfigMap of its predecessor. */
const synced: Story = (app, namespace) =>
  [1, 2, 3, 4].map((commit) => ({
    kind: "sync",
    text: `sync ${namespace}/${app} to commit ${commit}`,
    run: async (send) => {
      const configs = `/api/v1/namespaces/${namespace}/configmaps`;
      const deployments = `/apis/apps/v1/namespaces/${namespace}/deployments`;
      await send("APPLY", `${configs}/${app}-${commit}`, settings(`${app}-${commit}`, app, commit));
      await send("APPLY", `${deployments}/${app}`, deployment(app, commit));
      if (commit > 1) await send("DELETE", `${configs}/${app}-${commit - 1}`);
    },
  }));

const reverted: Story = (app, namespace) => [
  shell(`helm -n ${namespace} install ${app} chart --set v=1`),
  shell(`helm -n ${namespace} upgrade ${app} chart --set v=2`),
  UNDO,
  shell(`kubectl -n ${namespace} set image deployment/${app} c=app:bad`),
  UNDO,
  shell(`helm -n ${namespace} uninstall ${app}`),
  UNDO,
];

export const STORIES: readonly Story[] = [
  applied,
  released("helm"),
  synced,
  edited,
  released("helm4"),
  operated,
  reverted,
  synced,
  released("helm", "helm-controller"),
  temporary,
  applied,
  synced,
  edited,
];
