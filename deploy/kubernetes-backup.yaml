# The continuous backup of an etcd that is reached through a Service.
# docs/reference/continuous-backup.md#in-a-statefulset has the steps.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: etcdx-backup
  labels: { app.kubernetes.io/name: etcdx-backup }
spec:
  # Two copies would not coordinate: each would save its own timeline.
  replicas: 1
  serviceName: etcdx-backup
  # A pod that is not ready, as while the cluster is down, must not hold up its own update.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: etcdx-backup }
  template:
    metadata:
      labels:
        app.kubernetes.io/name: etcdx-backup
        # The NetworkPolicies of kubernetes.yaml and of a release named etcd admit only such clients.
        etcd-client: "true"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
        # On OpenShift, remove these three lines: it assigns the IDs.
        runAsUser: 2379
        runAsGroup: 2379
        fsGroup: 2379
        fsGroupChangePolicy: OnRootMismatch
      containers:
        - name: backup
          image: etcdx
          imagePullPolicy: IfNotPresent
          command:
            - etcdx
            - backup
            - --data-dir=/var/lib/etcdx-backup
            - --listen-metrics-urls=http://0.0.0.0:2392
          # ETCDCTL_ENDPOINTS, the other variables of the connection, and a bucket's credentials.
          envFrom: [{ secretRef: { name: etcdx-backup } }]
          ports: [{ name: metrics, containerPort: 2392 }]
          # No liveness probe: a restart does not help while the cluster is down.
          readinessProbe:
            httpGet: { port: metrics, path: /health }
            timeoutSeconds: 10
          resources:
            requests: { cpu: 50m, memory: 256Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            readOnlyRootFilesystem: true
          volumeMounts:
            - { name: data, mountPath: /var/lib/etcdx-backup }
            - { name: tls, mountPath: /tls, readOnly: true }
            # An undo replays the archive here.
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tls, secret: { secretName: etcdx-backup-tls, optional: true } }
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 20Gi } }
