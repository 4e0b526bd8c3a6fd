{{/* The pod of a member. */}}
{{- define "etcdx.podTemplate" -}}
{{- $name := include "etcdx.name" . }}
{{- $scheme := include "etcdx.scheme" . }}
{{- $domain := include "etcdx.domain" . }}
{{- $backups := .Values.backups }}
{{- $restore := .Values.restore }}
{{- $isRestored := or $restore.snapshot $restore.from -}}
metadata:
  labels: {{- include "etcdx.memberLabels" . | nindent 4 }}
    {{- with include "etcdx.textMap" (list .Values.commonLabels .Values.podLabels) }}
    {{- nindent 4 . }}
    {{- end }}
  annotations: {{ toJson .Values.podAnnotations }}
spec:
  {{- include "etcdx.pod" . | nindent 2 }}
  serviceAccountName: {{ toYaml $name }}
  terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds | default 600 | int64 }}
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
              matchLabels: {{- include "etcdx.memberLabels" . | nindent 16 }}
  {{- end }}
  initContainers:
    - name: prepare
      {{- include "etcdx.container" . | nindent 6 }}
      env:
        - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
        {{- /* Credentials for the bucket. */}}
        {{- if or $backups.to $restore.from }}
        {{- range .Values.env }}
        - {{ toJson . }}
        {{- end }}
      envFrom: {{ .Values.envFrom | default list | toJson }}
        {{- end }}
      command:
        - etcdx
        - util
        - statefulset
        - prepare
        {{- include "etcdx.statefulSetFlags" . | nindent 8 }}
        - --name=$(POD_NAME)
        - --data-dir=/var/lib/etcd/data
        {{- if and $backups.enabled (not $restore.ignoreBackups) }}
        - --backup-dir=/backups/etcd
        {{- with $backups.to }}
        - {{ include "etcdx.flag" (list "backup-to" .) }}
        {{- end }}
        {{- end }}
        {{- with $restore.snapshot }}
        - {{ include "etcdx.flag" (list "snapshot" .) }}
        {{- end }}
        {{- with $restore.from }}
        - {{ include "etcdx.flag" (list "from" .) }}
        - {{ include "etcdx.flag" (list "to" ($restore.to | default "latest")) }}
        {{- end }}
        {{- with $restore.history }}
        - {{ include "etcdx.flag" (list "timeline" .) }}
        {{- end }}
        {{- if and $isRestored $restore.force }}
        - --force
        {{- end }}
        {{- if and $isRestored $restore.identitySecret }}
        - --identity=/etc/etcd/identity/key
        {{- end }}
        {{- /* Without the flag, the new revision follows from the clock. */}}
        {{- if and $isRestored (ne (int64 (dig "bumpRevision" 1000000000 $restore)) 1000000000) }}
        - {{ include "etcdx.flag" (list "bump-revision" $restore.bumpRevision) }}
        {{- end }}
      resources: {{ toJson .Values.resources }}
      volumeMounts:
        - { name: data, mountPath: /var/lib/etcd }
        {{- if $backups.enabled }}
        - { name: backups, mountPath: /backups }
        {{- end }}
        {{- include "etcdx.statefulSetMounts" . | nindent 8 }}
        {{- if and $isRestored $restore.identitySecret }}
        - { name: identity, mountPath: /etc/etcd/identity, readOnly: true }
        {{- end }}
        {{- range .Values.extraVolumeMounts }}
        - {{ toJson . }}
        {{- end }}
  containers:
    - name: etcd
      {{- include "etcdx.container" . | nindent 6 }}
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
      envFrom: {{ .Values.envFrom | default list | toJson }}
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
        {{- /* An image of 0.10.0 does not have this default. */}}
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
        {{- if $backups.archive }}
        - --archive
        {{- end }}
        {{- with $backups.to }}
        - {{ include "etcdx.flag" (list "backup-to" .) }}
        {{- end }}
        {{- with $backups.recipients }}
        - {{ include "etcdx.flag" (list "backup-recipients" (join "," .)) }}
        {{- end }}
        {{- with $backups.command }}
        - {{ include "etcdx.flag" (list "backup-command" .) }}
        {{- end }}
        {{- end }}
        {{- if (.Values.audit).enabled }}
        - --audit-log=/var/lib/etcd/audit.log
        {{- end }}
        {{- range $flag, $value := .Values.flags }}
        - {{ include "etcdx.flag" (list $flag $value) }}
        {{- end }}
      ports:
        - { name: client, containerPort: 2379 }
        - { name: peer, containerPort: 2380 }
        - { name: metrics, containerPort: 2381 }
      # Keeps the server of a terminating pod running until the others are a quorum.
      lifecycle:
        preStop:
          exec:
            command:
              - etcdx
              - util
              - statefulset
              - pre-stop
              {{- include "etcdx.probeFlags" . | nindent 14 }}
      # A member that waits for its peers is alive; /readyz says what it waits for.
      startupProbe:
        httpGet: { path: /livez, port: metrics }
        periodSeconds: 1
        timeoutSeconds: 15
        failureThreshold: 300
        terminationGracePeriodSeconds: 30
      readinessProbe:
        httpGet: { path: /readyz, port: metrics }
        periodSeconds: 5
        timeoutSeconds: 15
      livenessProbe:
        httpGet: { path: /livez, port: metrics }
        periodSeconds: 10
        timeoutSeconds: 15
        failureThreshold: 6
        terminationGracePeriodSeconds: 30
      resources: {{ toJson .Values.resources }}
      volumeMounts:
        - { name: data, mountPath: /var/lib/etcd }
        - { name: tmp, mountPath: /tmp }
        # For the preStop hook, which asks whether the release is being deleted.
        - { name: account, mountPath: /etc/etcd/account, readOnly: true }
        {{- if $backups.enabled }}
        - { name: backups, mountPath: /backups }
        {{- end }}
        {{- if eq $scheme "https" }}
        - { name: server-tls, mountPath: /etc/etcd/server, readOnly: true }
        - { name: peer-tls, mountPath: /etc/etcd/peer, readOnly: true }
        {{- end }}
        {{- range .Values.extraVolumeMounts }}
        - {{ toJson . }}
        {{- end }}
    {{- range .Values.sidecars }}
    - {{ toJson . }}
    {{- end }}
  volumes:
    {{- include "etcdx.volumes" . | nindent 4 }}
    - { name: tmp, emptyDir: {} }
    {{- if eq $scheme "https" }}
    - name: peer-tls
      secret: { secretName: {{ .Values.tls.peerSecret | default (printf "%s-peer-tls" $name) | quote }} }
    {{- end }}
    {{- if and $backups.enabled $backups.existingClaim }}
    - name: backups
      persistentVolumeClaim: { claimName: {{ quote $backups.existingClaim }} }
    {{- end }}
    {{- if and $isRestored $restore.identitySecret }}
    # Optional, so that the Secret can be deleted after the restore.
    - name: identity
      secret: { secretName: {{ quote $restore.identitySecret }}, optional: true }
    {{- end }}
    {{- range .Values.extraVolumes }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
