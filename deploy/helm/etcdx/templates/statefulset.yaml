{{- $backups := .Values.backups }}
{{- $annotations := dict "etcdx/template" (include "etcdx.templateHash" . | trimAll "\"") "etcdx/chart" .Template.BasePath }}
{{- /* An installed release keeps its strategy: scripts may rely on it, and server-side apply cannot change it. */}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "etcdx.name" .) }}
{{- $strategy := .Values.updateStrategy | default (dig "spec" "updateStrategy" "type" "OnDelete" $installed) }}
apiVersion: apps/v1
kind: StatefulSet
{{ include "etcdx.metadata" (list . "" (dict "annotations" $annotations)) }}
spec:
  # No replicas: the controller sets them, after it has changed the members.
  serviceName: {{ include "etcdx.name" . | toYaml }}
  # No pod is ready before a quorum runs.
  podManagementPolicy: Parallel
  {{- /* RollingUpdate is not named, so that a strategy set with kubectl stays. The controller follows either. */}}
  {{- if eq $strategy "OnDelete" }}
  # The controller restarts the pods. The null removes the default that RollingUpdate has left.
  updateStrategy: { type: OnDelete, rollingUpdate: null }
  {{- end }}
  selector:
    matchLabels: {{- include "etcdx.memberLabels" . | nindent 6 }}
  template: {{- include "etcdx.podTemplate" . | nindent 4 }}
  volumeClaimTemplates:
    {{- $claims := dict "data" .Values.storage }}
    {{- if and $backups.enabled (not $backups.existingClaim) }}
    {{- $_ := set $claims "backups" $backups }}
    {{- end }}
    {{- range $claim, $storage := $claims }}
    {{- /* The API server adds the type, which Argo CD would report as a difference. */}}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: {{ $claim }}
        {{- /* A claim template cannot be changed, so it does not get the common labels and annotations. */}}
        {{- with include "etcdx.textMap" (list $storage.annotations) }}
        annotations: {{- nindent 10 . }}
        {{- end }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $storage.className | default (include "etcdx.global" $ | fromJson).storageClass }}
        {{- /* Parent charts write "-" for no class. */}}
        storageClassName: {{ include "etcdx.text" . | trimPrefix "-" | quote }}
        {{- end }}
        resources:
          requests: { storage: {{ eq $claim "data" | ternary (include "etcdx.storageSize" $) $storage.size | quote }} }
    {{- end }}
