{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "etcdx.metadata" (list . "") }}
spec:
  podSelector:
    matchLabels: {{- include "etcdx.memberLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 2379 }, { port: 2380 }, { port: 2381 }, { port: 2382 }]
      from:
        - podSelector:
            matchLabels: {{- include "etcdx.memberLabels" . | nindent 14 }}
    - ports: [{ port: 2379 }, { port: 2381 }]
      from:
        - podSelector:
            matchLabels: {{- include "etcdx.controllerLabels" . | nindent 14 }}
    - ports: [{ port: 2379 }]
      from:
        - podSelector:
            matchLabels: { {{ include "etcdx.name" . }}-client: "true" }
        {{- range .Values.networkPolicy.clientsFrom }}
        - {{ toJson . }}
        {{- end }}
    {{- /* A rule with an empty list would admit everyone. */}}
    {{- with .Values.networkPolicy.metricsFrom }}
    - ports: [{ port: 2381 }]
      from: {{ toJson . }}
    {{- end }}
{{- end }}
