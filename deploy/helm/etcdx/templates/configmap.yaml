apiVersion: v1
kind: ConfigMap
{{ include "etcdx.metadata" (list . "") }}
# Pod 0 adds "attempt" and "created". With "created", no pod creates a cluster again.
data:
  members: {{ .Values.members | quote }}
  scheme: {{ include "etcdx.scheme" . }}
