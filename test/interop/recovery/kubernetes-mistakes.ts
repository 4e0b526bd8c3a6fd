// SPDX-License-Identifier: Apache-2.0
//
// A small Kubernetes cluster, and what people do to it by mistake.

/** A rolling update would leave pods of both versions for a while. */
function deployment(name: string, image: string, replicas: number): string {
  return `{apiVersion: apps/v1, kind: Deployment, metadata: {name: ${name}}, spec: {replicas: ${replicas},
    strategy: {type: Recreate}, selector: {matchLabels: {app: ${name}}},
    template: {metadata: {labels: {app: ${name}}}, spec: {containers: [{name: c, image: "${image}"}]}}}}`;
}

const object = (kind: string, name: string, more = ""): string =>
  `{apiVersion: ${kind === "Widget" ? "example.com/v1" : "v1"}, kind: ${kind}, metadata: {name: ${name}}, ${more}}`;

const kubectl = (words: string, ...objects: readonly string[]): string =>
  `kubectl ${words} -f - <<END\n---\n${objects.join("\n---\n")}\nEND`;

const shop = (stage: string): string[] => [
  object("ConfigMap", "settings", `data: {stage: ${stage}}`),
  deployment("web", `web:${stage}`, 2),
];

export const chartFiles = {
  "chart/Chart.yaml": "apiVersion: v2\nname: site\nversion: 1.0.0\n",
  "chart/values.yaml": "stage: prod\n",
  "chart/templates/all.yaml": `---
${deployment("site", "site:{{ .Values.stage }}", 1)}
---
{{ if eq .Values.stage "prod" }}${object("Secret", "signing-key")}{{ else }}${object("ConfigMap", "debug")}{{ end }}
`,
};

const DEFINITION = `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
  metadata: {name: widgets.example.com}, spec: {group: example.com, scope: Namespaced, names: {plural: widgets, kind: Widget},
  versions: [{name: v1, served: true, storage: true,
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`;

const several = (kind: string, more?: string): string[] =>
  [1, 2, 3, 4].map((at) => object(kind, `n${at}`, more));

export const SETUP = `
${kubectl("apply", DEFINITION, ...["shop", "payments", "apps"].map((name) => object("Namespace", name)))}
kubectl wait --for=condition=Established crd/widgets.example.com
kubectl create configmap pulse
kubectl create clusterrole reader --verb=get --resource=pods
${kubectl("-n shop apply", ...shop("prod"), ...several("ConfigMap"), ...several("Widget", "spec: {size: 1}"))}
kubectl -n shop label configmap n1 n2 n3 n4 set=n
kubectl -n shop expose deployment web --port=80 --type=NodePort
${kubectl("-n payments apply --server-side", deployment("pay", "pay:prod", 2), object("Secret", "token"), object("Widget", "w"))}
helm -n apps install site ./chart`;

export interface Mistake {
  readonly command: string;
  /** The text that `changes` must have for it. */
  readonly what: RegExp;
}

export const MISTAKES: readonly Mistake[] = [
  { command: "kubectl -n shop delete deployment web", what: /^deleted Deployment web/ },
  {
    command: "kubectl -n shop set image deployment/web c=web:bad",
    what: /^changed Deployment web \(.*image/,
  },
  { command: "kubectl -n shop delete configmap -l set=n", what: /^deleted 4 ConfigMaps/ },
  {
    command: kubectl("-n shop apply", ...shop("staging")),
    what: /^changed ConfigMap settings and Deployment web/,
  },
  {
    command: "kubectl delete namespace payments",
    what: /^deleted Namespace payments, and with it/,
  },
  {
    command: "kubectl label deployment --all -A team=x",
    what: /^changed 3 Deployments \(label team=x\)/,
  },
  {
    command: "kubectl delete crd widgets.example.com",
    what: /^deleted CustomResourceDefinition .*with it 5 objects/,
  },
  {
    command: "helm -n apps upgrade site ./chart --set stage=test",
    what: /^(upgraded|deployed) release site to revision 2: /,
  },
  {
    command: "kubectl -n shop scale deployment web --replicas=0",
    what: /^scaled Deployment web from 2 to 0/,
  },
  { command: "kubectl -n shop delete service web", what: /^deleted Service web/ },
  {
    command: kubectl("-n shop replace --force", deployment("web", "web:bad", 1)),
    what: /^replaced Deployment web/,
  },
  { command: "kubectl -n payments delete secret token", what: /^deleted .*token/ },
  {
    command: `kubectl -n shop patch widget n1 --type=merge -p '{"spec":{"size":9}}'`,
    what: /^changed Widget n1 \(size\)/,
  },
  { command: "kubectl delete clusterrole reader", what: /^deleted ClusterRole reader/ },
  { command: "helm -n apps uninstall site", what: /^uninstalled release site/ },
  { command: "kubectl -n shop delete widget --all", what: /^deleted 4 Widgets/ },
  // Its undo deletes, and would share a line with a delete that follows before a clock has moved.
  {
    command: kubectl("-n default create", ...shop("prod")),
    what: /^created ConfigMap settings and Deployment web/,
  },
];

export const STILL_WORKS = `
helm -n apps upgrade site ./chart --set stage=test
${kubectl("-n payments apply --server-side", deployment("pay", "pay:next", 1))}`;
