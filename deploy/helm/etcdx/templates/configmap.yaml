apiVersion: v1
kind: ConfigMap
{{ include "etcdx.metadata" (list . "") }}
data:
  members: {{ .Values.members | quote }}
  scheme: {{ include "etcdx.scheme" . }}
  template: {{ include "etcdx.templateHash" . }}
  # A ConfigMap that the pods create. With "created" in it, no pod creates a cluster again.
  state: {{ include "etcdx.name" . }}-state
