{{- $backups := .Values.backups }}
apiVersion: apps/v1
kind: StatefulSet
{{ include "etcdx.metadata" (list . "") }}
  annotations:
    etcdx/template: {{ include "etcdx.templateHash" . }}
spec:
  # No replicas: the controller sets them, after it has changed the members.
  serviceName: {{ include "etcdx.name" . }}
  # No pod is ready before a quorum runs.
  podManagementPolicy: Parallel
  {{- /* RollingUpdate is not named, so that a strategy set with kubectl stays. The controller follows either. */}}
  {{- if eq (include "etcdx.updateStrategy" .) "OnDelete" }}
  # The controller restarts the pods. The null removes the default that an older release has.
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
    - metadata:
        name: {{ $claim }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ quote $storage.size }} }
    {{- end }}
