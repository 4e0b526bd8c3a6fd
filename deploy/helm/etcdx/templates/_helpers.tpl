{{/* helm upgrade --reuse-values ignores new defaults, so an installed release may lack any value that its first chart did not have. */}}

{{/* Takes the root and a word that the name must contain. */}}
{{- define "etcdx.releaseNameWith" -}}
{{- $release := (first .).Release.Name }}
{{- if contains (last .) $release }}{{ $release }}{{ else }}{{ $release }}-{{ last . }}{{ end }}
{{- end }}

{{/*
By default it contains "etcd", which the alert rules look for in the job's name. It can be a word
such as "no", so it needs toYaml where it stands alone.
*/}}
{{- define "etcdx.name" -}}
{{ .Values.fullnameOverride | default (include "etcdx.releaseNameWith" (list . (.Values.nameOverride | default "etcd"))) }}
{{- end }}

{{/* A parent chart can embed two clusters, which must not select each other's pods. */}}
{{- define "etcdx.appName" -}}
{{- if eq (include "etcdx.name" .) (include "etcdx.releaseNameWith" (list . "etcd")) }}etcdx
{{- else }}{{ .Values.fullnameOverride | default .Values.nameOverride | toYaml }}{{ end }}
{{- end }}

{{/* Unlike toString, this prints a large number without an exponent. */}}
{{- define "etcdx.text" -}}
{{ kindIs "string" . | ternary (toString .) (toJson .) }}
{{- end }}

{{/* The lines of labels or annotations, from a list of maps of which later ones win. */}}
{{- define "etcdx.textMap" -}}
{{- $merged := dict }}
{{- range $map := . }}
{{- range $key, $value := $map }}
{{- $_ := set $merged $key (kindIs "invalid" $value | ternary "null" (include "etcdx.text" $value | quote)) }}
{{- end }}
{{- end }}
{{- $lines := list }}
{{- range $key, $text := $merged }}
{{- $lines = append $lines (printf "%s: %s" (toYaml $key) $text) }}
{{- end }}
{{- join "\n" $lines }}
{{- end }}

{{- define "etcdx.memberLabels" -}}
app.kubernetes.io/name: {{ include "etcdx.appName" . }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: member
{{- end }}

{{- define "etcdx.controllerLabels" -}}
app.kubernetes.io/name: {{ include "etcdx.appName" . }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: controller
{{- end }}

{{/* Takes the root, a suffix for the name, and optionally a map with "labels" and "annotations". */}}
{{- define "etcdx.metadata" -}}
{{- $root := first . }}
{{- $own := rest . | rest | first | default dict -}}
metadata:
  name: {{ print (include "etcdx.name" $root) (index . 1) | toYaml }}
  namespace: {{ $root.Release.Namespace | quote }}
  labels:
    app.kubernetes.io/name: {{ include "etcdx.appName" $root }}
    app.kubernetes.io/instance: {{ $root.Release.Name | quote }}
    app.kubernetes.io/managed-by: {{ $root.Release.Service }}
    {{- with include "etcdx.textMap" (list $root.Values.commonLabels $own.labels) }}
    {{- nindent 4 . }}
    {{- end }}
  {{- with include "etcdx.textMap" (list $root.Values.commonAnnotations $own.annotations) }}
  annotations: {{- nindent 4 . }}
  {{- end }}
{{- end }}

{{/* The global values that apply, as JSON. They need consent, since a parent's storage class would change an immutable claim template. */}}
{{- define "etcdx.global" -}}
{{ and .Values.useGlobalValues .Values.global | default dict | toJson }}
{{- end }}

{{/*
A registry replaces the host of the default image. A user's repository keeps its host, as pull-through caches need.
*/}}
{{- define "etcdx.image" -}}
{{- $image := .Values.image }}
{{- $repository := $image.repository | default .Chart.Annotations.image }}
{{- with (include "etcdx.global" . | fromJson).imageRegistry | default $image.registry }}
{{- if not $image.repository }}
{{- $repository = regexReplaceAll "^([^/]*[.:][^/]*|localhost)/" $repository "" }}
{{- end }}
{{- trimSuffix "/" . }}/
{{- end }}
{{- $repository }}
{{- with $image.digest }}@{{ . }}{{ else }}:{{ $image.tag | default .Chart.AppVersion }}{{ end }}
{{- end }}

{{/* Parent charts give the global ones as names or as references. */}}
{{- define "etcdx.pullSecrets" -}}
{{- $secrets := .Values.image.pullSecrets }}
{{- range (include "etcdx.global" . | fromJson).imagePullSecrets }}
{{- $secret := kindIs "map" . | ternary . (dict "name" (include "etcdx.text" .)) }}
{{- $secrets = append ($secrets | default list) $secret | uniq }}
{{- end }}
{{- toJson $secrets }}
{{- end }}

{{- define "etcdx.scheme" -}}
{{- if or .Values.tls.certManager.enabled .Values.tls.serverSecret }}https{{ else }}http{{ end }}
{{- end }}

{{- define "etcdx.domain" -}}
{{ include "etcdx.name" . }}.{{ .Release.Namespace }}.svc
{{- end }}

{{/* Fills the pod's name and the domain into a format, for all five possible pods. */}}
{{- define "etcdx.perPod" -}}
{{- $root := first . }}
{{- $items := list }}
{{- range until 5 }}
{{- $pod := printf "%s-%d" (include "etcdx.name" $root) . }}
{{- $items = append $items (last $ | replace "DOMAIN" (include "etcdx.domain" $root) | replace "POD" $pod) }}
{{- end }}
{{- join "," $items }}
{{- end }}

{{/* An item of a command. The kubelet would expand $(NAME) and $$ in a user's text. */}}
{{- define "etcdx.flag" -}}
{{- printf "--%s=%s" (first .) (include "etcdx.text" (last .) | replace "$" "$$") | toJson }}
{{- end }}

{{- define "etcdx.container" -}}
image: {{ include "etcdx.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{- define "etcdx.pod" -}}
# Variables for a service named "etcd" would begin like those of etcd's flags.
enableServiceLinks: false
automountServiceAccountToken: false
securityContext: {{ toJson .Values.podSecurityContext }}
imagePullSecrets: {{ include "etcdx.pullSecrets" . }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* The token is a volume, so that sidecars do not get it. */}}
{{- define "etcdx.volumes" -}}
- name: account
  projected:
    sources:
      - serviceAccountToken: { path: token, expirationSeconds: 3600 }
      - configMap: { name: kube-root-ca.crt }
      - downwardAPI:
          items: [{ path: namespace, fieldRef: { fieldPath: metadata.namespace } }]
{{- with .Values.auth.rootPasswordSecret }}
- name: root
  secret: { secretName: {{ quote . }}, items: [{ key: password, path: password }] }
{{- end }}
{{- if eq (include "etcdx.scheme" .) "https" }}
- name: server-tls
  secret: { secretName: {{ .Values.tls.serverSecret | default (printf "%s-server-tls" (include "etcdx.name" .)) | quote }} }
{{- end }}
{{- end }}

{{- define "etcdx.templateHash" -}}
{{ include "etcdx.podTemplate" . | fromYaml | toJson | sha256sum | trunc 16 | quote }}
{{- end }}

{{/* What "control" and "pre-stop" of "etcdx util statefulset" take. */}}
{{- define "etcdx.probeFlags" -}}
- --metrics-urls={{ include "etcdx.perPod" (list . "http://POD.DOMAIN:2381") }}
- --listen-url=http://0.0.0.0:2382
{{- end }}

{{/* What "control" and "prepare" take. */}}
{{- define "etcdx.statefulSetFlags" -}}
- --statefulset={{ include "etcdx.name" . }}
- --service-account-dir=/etc/etcd/account
- --peer-urls={{ include "etcdx.perPod" (list . (printf "%s://POD.DOMAIN:2380" (include "etcdx.scheme" .))) }}
{{- if .Values.auth.rootPasswordSecret }}
- --root-password-file=/etc/etcd/root/password
{{- end }}
{{- end }}

{{- define "etcdx.statefulSetMounts" -}}
- { name: account, mountPath: /etc/etcd/account, readOnly: true }
{{- if .Values.auth.rootPasswordSecret }}
- { name: root, mountPath: /etc/etcd/root, readOnly: true }
{{- end }}
{{- end }}
