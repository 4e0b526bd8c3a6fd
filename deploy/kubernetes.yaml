# Three members, each with a volume of its own, without TLS. The Helm chart adds TLS, scaling
# and a backup volume: see docs/reference/kubernetes.md#the-plain-manifest.
# kubectl apply -f deploy/kubernetes.yaml

apiVersion: v1
kind: Service
metadata:
  name: etcd
  labels: { app: etcd }
spec:
  # Gives each pod its name, by which members know each other whatever their addresses are.
  clusterIP: None
  # They have to find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector: { app: etcd }
  ports:
    - { name: client, port: 2379 }
    - { name: peer, port: 2380 }
---
apiVersion: v1
kind: Service
metadata:
  name: etcd-client
  labels: { app: etcd }
spec:
  selector: { app: etcd }
  ports:
    - { name: client, port: 2379 }
---
# The members have no TLS and no login, so this decides who may read and write all keys.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: etcd
spec:
  podSelector:
    matchLabels: { app: etcd }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 2379 }, { port: 2380 }, { port: 2381 }, { port: 2382 }]
      from:
        - podSelector:
            matchLabels: { app: etcd }
    - ports: [{ port: 2379 }]
      from:
        - podSelector:
            matchLabels: { etcd-client: "true" }
    - ports: [{ port: 2381 }]
      from:
        - podSelector:
            matchLabels: { app: etcd-controller }
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: monitoring }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: etcd
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: etcd }
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: etcd-member
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: etcd-member
rules:
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [etcd], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: etcd-member
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: etcd-member }
subjects:
  - { kind: ServiceAccount, name: etcd-member }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: etcd
  labels: { app: etcd }
spec:
  serviceName: etcd
  # Do not change: --initial-cluster names the members.
  replicas: 3
  # The first start needs all three members, and a later one a quorum.
  podManagementPolicy: Parallel
  # No updateStrategy, so that an apply keeps the one that you have chosen:
  # see docs/reference/kubernetes.md#update-strategies.
  selector:
    matchLabels: { app: etcd }
  template:
    metadata:
      labels: { app: etcd }
    spec:
      # Variables for the service "etcd" would begin like those of etcd's flags.
      enableServiceLinks: false
      serviceAccountName: etcd-member
      automountServiceAccountToken: false
      # For how long the preStop hook may wait. The server is then killed, even if that costs the quorum.
      terminationGracePeriodSeconds: 600
      securityContext:
        runAsNonRoot: true
        runAsUser: 2379
        runAsGroup: 2379
        fsGroup: 2379
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: etcd }
      containers:
        - name: etcd
          image: etcdx
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: { fieldPath: metadata.namespace }
          command:
            - etcdx
            - server
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/etcd/data
            - --listen-client-urls=http://0.0.0.0:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls=http://$(POD_NAME).etcd.$(POD_NAMESPACE).svc:2379
            - --initial-advertise-peer-urls=http://$(POD_NAME).etcd.$(POD_NAMESPACE).svc:2380
            # Read while the volume is empty: after that it knows the cluster.
            - --initial-cluster=etcd-0=http://etcd-0.etcd.$(POD_NAMESPACE).svc:2380,etcd-1=http://etcd-1.etcd.$(POD_NAMESPACE).svc:2380,etcd-2=http://etcd-2.etcd.$(POD_NAMESPACE).svc:2380
            - --initial-cluster-token=$(POD_NAMESPACE)-etcd
            # Without compaction, history fills the quota.
            - --auto-compaction-retention=1h
            # Lost with the pod's volume: upload the backups with --backup-to.
            - --backup-dir=/var/lib/etcd/backups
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
                  - --metrics-urls=http://etcd-0.etcd:2381,http://etcd-1.etcd:2381,http://etcd-2.etcd:2381
                  - --listen-url=http://0.0.0.0:2382
          # A member that waits for its peers is alive; /readyz says what it waits for.
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            timeoutSeconds: 15
            periodSeconds: 1
            failureThreshold: 300
            terminationGracePeriodSeconds: 30
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            timeoutSeconds: 15
            periodSeconds: 5
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            timeoutSeconds: 15
            periodSeconds: 10
            failureThreshold: 6
            terminationGracePeriodSeconds: 30
          resources:
            requests: { cpu: 500m, memory: 512Mi }
          volumeMounts:
            - { name: data, mountPath: /var/lib/etcd }
            - { name: account, mountPath: /etc/etcd/account, readOnly: true }
      volumes:
        # For the hook, which asks whether the StatefulSet is being deleted.
        - name: account
          projected:
            sources:
              - serviceAccountToken: { path: token, expirationSeconds: 3600 }
              - configMap: { name: kube-root-ca.crt }
              - downwardAPI:
                  items: [{ path: namespace, fieldRef: { fieldPath: metadata.namespace } }]
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          # Holds the default quota of 2 GiB: see docs/space.md#disk-space. If 48 backups do not fit, older
          # ones are deleted early, which raises an alert. An installed StatefulSet must keep its size.
          requests: { storage: 20Gi }
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: etcd-controller
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: etcd-controller
rules:
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [etcd], verbs: [get] }
  - {
      apiGroups: [""],
      resources: [pods],
      resourceNames: [etcd-0, etcd-1, etcd-2],
      verbs: [get, delete],
    }
  - {
      apiGroups: [""],
      resources: [pods/eviction],
      resourceNames: [etcd-0, etcd-1, etcd-2],
      verbs: [create],
    }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: etcd-controller
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: etcd-controller }
subjects:
  - { kind: ServiceAccount, name: etcd-controller }
---
# Replaces outdated pods that are down. With the update strategy OnDelete, it also restarts the ready
# ones, one at a time.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: etcd-controller
spec:
  replicas: 1
  strategy: { type: Recreate }
  selector:
    matchLabels: { app: etcd-controller }
  template:
    metadata:
      labels: { app: etcd-controller }
    spec:
      serviceAccountName: etcd-controller
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 2379
        runAsGroup: 2379
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: controller
          image: etcdx
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          command:
            - etcdx
            - util
            - statefulset
            - restart
            - --statefulset=etcd
            - --metrics-urls=http://etcd-0.etcd:2381,http://etcd-1.etcd:2381,http://etcd-2.etcd:2381
            - --listen-url=http://0.0.0.0:2382
          readinessProbe:
            httpGet: { path: /, port: 2382 }
            timeoutSeconds: 15
            periodSeconds: 2
            failureThreshold: 1
          resources:
            requests: { cpu: 10m, memory: 96Mi }
