{{- $name := include "etcdx.name" . }}
{{- $scheme := include "etcdx.scheme" . }}
{{- $domain := include "etcdx.domain" . }}
{{- $backups := .Values.backups }}
apiVersion: apps/v1
kind: StatefulSet
{{ include "etcdx.metadata" (list . "") }}
spec:
  # No replicas: the controller sets them, after it has changed the members.
  serviceName: {{ $name }}
  # No pod is ready before a quorum runs.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "etcdx.memberLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "etcdx.memberLabels" . | nindent 8 }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      {{- include "etcdx.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints: {{ toJson .Values.topologySpreadConstraints }}
      {{- if .Values.affinity }}
      affinity: {{ toJson .Values.affinity }}
      {{- else }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "etcdx.memberLabels" . | nindent 20 }}
      {{- end }}
      initContainers:
        - name: prepare
          {{- include "etcdx.container" . | nindent 10 }}
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
          command:
            - etcdx
            - util
            - statefulset
            - prepare
            {{- include "etcdx.statefulSetFlags" . | nindent 12 }}
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/etcd/data
            {{- if and $backups.enabled (not .Values.restore.ignoreBackups) }}
            - --backup-dir=/backups/etcd
            {{- end }}
            {{- with .Values.restore.snapshot }}
            - {{ include "etcdx.flag" (list "snapshot" .) }}
            - {{ include "etcdx.flag" (list "bump-revision" $.Values.restore.bumpRevision) }}
            {{- end }}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/etcd }
            {{- if $backups.enabled }}
            - { name: backups, mountPath: /backups }
            {{- end }}
            {{- include "etcdx.statefulSetMounts" . | nindent 12 }}
      containers:
        - name: etcd
          {{- include "etcdx.container" . | nindent 10 }}
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            {{- if eq $scheme "https" }}
            # For etcdx ctl in kubectl exec.
            - { name: ETCDCTL_ENDPOINTS, value: "https://$(POD_NAME).{{ $domain }}:2379" }
            - { name: ETCDCTL_CACERT, value: /etc/etcd/server/ca.crt }
            - { name: ETCDCTL_CERT, value: /etc/etcd/server/tls.crt }
            - { name: ETCDCTL_KEY, value: /etc/etcd/server/tls.key }
            {{- end }}
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          command:
            - etcdx
            - server
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/etcd/data
            - --listen-client-urls={{ $scheme }}://0.0.0.0:2379
            - --listen-peer-urls={{ $scheme }}://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls={{ $scheme }}://$(POD_NAME).{{ $domain }}:2379
            - --initial-advertise-peer-urls={{ $scheme }}://$(POD_NAME).{{ $domain }}:2380
            # Where an empty member looks for its cluster. It never creates one.
            - --initial-cluster={{ include "etcdx.perPod" (list . (printf "POD=%s://POD.DOMAIN:2380" $scheme)) }}
            - --initial-cluster-state=existing
            - --rejoin
            {{- if eq $scheme "https" }}
            - --cert-file=/etc/etcd/server/tls.crt
            - --key-file=/etc/etcd/server/tls.key
            - --trusted-ca-file=/etc/etcd/server/ca.crt
            - --client-cert-auth
            - --peer-cert-file=/etc/etcd/peer/tls.crt
            - --peer-key-file=/etc/etcd/peer/tls.key
            - --peer-trusted-ca-file=/etc/etcd/peer/ca.crt
            - --peer-client-cert-auth
            {{- end }}
            {{- if $backups.enabled }}
            - --backup-dir=/backups/etcd
            - {{ include "etcdx.flag" (list "backup-interval" $backups.interval) }}
            - {{ include "etcdx.flag" (list "backup-keep" $backups.keep) }}
            {{- with $backups.command }}
            - {{ include "etcdx.flag" (list "backup-command" .) }}
            {{- end }}
            {{- end }}
            {{- range $flag, $value := .Values.flags }}
            - {{ include "etcdx.flag" (list $flag $value) }}
            {{- end }}
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
            - { name: metrics, containerPort: 2381 }
          # A member that waits for its peers is alive; /readyz says what it waits for.
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 5
            timeoutSeconds: 15
            failureThreshold: 60
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            periodSeconds: 5
            timeoutSeconds: 15
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 10
            timeoutSeconds: 15
            failureThreshold: 6
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/etcd }
            - { name: tmp, mountPath: /tmp }
            {{- if $backups.enabled }}
            - { name: backups, mountPath: /backups }
            {{- end }}
            {{- if eq $scheme "https" }}
            - { name: server-tls, mountPath: /etc/etcd/server, readOnly: true }
            - { name: peer-tls, mountPath: /etc/etcd/peer, readOnly: true }
            {{- end }}
      volumes:
        {{- include "etcdx.volumes" . | nindent 8 }}
        - { name: tmp, emptyDir: {} }
        {{- if eq $scheme "https" }}
        - name: peer-tls
          secret: { secretName: {{ .Values.tls.peerSecret | default (printf "%s-peer-tls" $name) | quote }} }
        {{- end }}
        {{- if and $backups.enabled $backups.existingClaim }}
        - name: backups
          persistentVolumeClaim: { claimName: {{ quote $backups.existingClaim }} }
        {{- end }}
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
