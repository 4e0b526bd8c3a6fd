{{/* helm upgrade --reuse-values ignores new defaults, so a value that 0.2.0 lacks may be missing. */}}

{{/* Contains "etcd", which the alert rules look for in the job's name. */}}
{{- define "etcdx.name" -}}
{{- if contains "etcd" .Release.Name }}{{ .Release.Name }}{{ else }}{{ .Release.Name }}-etcd{{ end }}
{{- end }}

{{- define "etcdx.memberLabels" -}}
app.kubernetes.io/name: etcdx
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: member
{{- end }}

{{- define "etcdx.controllerLabels" -}}
app.kubernetes.io/name: etcdx
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: controller
{{- end }}

{{/* Takes the root and a suffix for the name. */}}
{{- define "etcdx.metadata" -}}
{{- $root := first . -}}
metadata:
  name: {{ include "etcdx.name" $root }}{{ last . }}
  namespace: {{ $root.Release.Namespace | quote }}
  labels:
    app.kubernetes.io/name: etcdx
    app.kubernetes.io/instance: {{ $root.Release.Name | quote }}
    app.kubernetes.io/managed-by: {{ $root.Release.Service }}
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
{{- $value := last . }}
{{- $text := kindIs "string" $value | ternary (toString $value) (toJson $value) }}
{{- printf "--%s=%s" (first .) ($text | replace "$" "$$") | toJson }}
{{- end }}

{{- define "etcdx.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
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
imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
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

{{/* The controller of 0.2.0 cannot restart pods, and values that pin it may contain OnDelete. */}}
{{- define "etcdx.updateStrategy" -}}
{{- $isPinned := eq (toString .Values.image.tag | trimPrefix "v") "0.2.0" }}
{{- if and (eq (toString .Values.updateStrategy) "OnDelete") (not $isPinned) }}OnDelete{{ else }}RollingUpdate{{ end }}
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
