{{- $scheme := include "etcdx.scheme" . }}
apiVersion: apps/v1
kind: Deployment
{{ include "etcdx.metadata" (list . "-controller") }}
spec:
  replicas: 1
  strategy: { type: Recreate }
  # The pod is not ready while members copy their data or restart.
  progressDeadlineSeconds: 3600
  selector:
    matchLabels: {{- include "etcdx.controllerLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "etcdx.controllerLabels" . | nindent 8 }}
        {{- with include "etcdx.textMap" (list .Values.commonLabels .Values.controller.podLabels) }}
        {{- nindent 8 . }}
        {{- end }}
      annotations:
        {{- range $name, $value := omit (.Values.controller.podAnnotations | default dict) "etcdx/members" "etcdx/template" }}
        {{ quote $name }}: {{ quote $value }}
        {{- end }}
        # A new size or template restarts the pod, so that helm --wait waits until the cluster has it.
        etcdx/members: {{ .Values.members | quote }}
        etcdx/template: {{ include "etcdx.templateHash" . }}
    spec:
      {{- include "etcdx.pod" . | nindent 6 }}
      serviceAccountName: {{ include "etcdx.name" . }}-controller
      containers:
        - name: controller
          {{- include "etcdx.container" . | nindent 10 }}
          command:
            - etcdx
            - util
            - statefulset
            - control
            - --restart-pods
            {{- include "etcdx.statefulSetFlags" . | nindent 12 }}
            - --client-urls={{ include "etcdx.perPod" (list . (printf "%s://POD.DOMAIN:2379" $scheme)) }}
            {{- include "etcdx.probeFlags" . | nindent 12 }}
            {{- if eq $scheme "https" }}
            - --tls-dir=/etc/etcd/server
            {{- end }}
          ports:
            - { name: status, containerPort: 2382 }
          readinessProbe:
            httpGet: { path: /, port: status }
            periodSeconds: 2
            failureThreshold: 1
            timeoutSeconds: 15
          resources: {{ toJson .Values.controller.resources }}
          volumeMounts:
            {{- include "etcdx.statefulSetMounts" . | nindent 12 }}
            {{- if eq $scheme "https" }}
            - { name: server-tls, mountPath: /etc/etcd/server, readOnly: true }
            {{- end }}
      volumes: {{- include "etcdx.volumes" . | nindent 8 }}
