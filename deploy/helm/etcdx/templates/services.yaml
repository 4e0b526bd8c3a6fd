apiVersion: v1
kind: Service
{{ include "etcdx.metadata" (list . "") }}
spec:
  clusterIP: None
  # Members have to find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector: {{- include "etcdx.memberLabels" . | nindent 4 }}
  ports:
    - { name: client, port: 2379 }
    - { name: peer, port: 2380 }
    - { name: metrics, port: 2381 }
---
apiVersion: v1
kind: Service
{{ include "etcdx.metadata" (list . "-client" .Values.service) }}
spec:
  {{- with (.Values.service).type }}
  type: {{ . }}
  {{- end }}
  selector: {{- include "etcdx.memberLabels" . | nindent 4 }}
  ports:
    - { name: client, port: 2379 }
