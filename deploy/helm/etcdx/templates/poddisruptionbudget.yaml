{{- /* A single member would block every drain, or be protected by nothing. */}}
{{- if and .Values.podDisruptionBudget.enabled (gt (int .Values.members) 1) }}
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "etcdx.metadata" (list . "") }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "etcdx.memberLabels" . | nindent 6 }}
{{- end }}
