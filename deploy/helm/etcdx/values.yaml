# docs/kubernetes.md has the procedures.

# 1, 3 or 5. Change it with helm upgrade; the controller adds and removes members one at a time.
members: 3

image:
  # Built from deploy/Dockerfile.
  repository: etcdx
  # Defaults to the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# A member sizes its buffers for the memory limit, which must be at least 256Mi.
resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1Gi }

# Server flags without the dashes, such as quota-backend-bytes: 4294967296.
flags:
  auto-compaction-retention: 1h

# Further variables of the server's container, such as credentials for backups.command.
env: []

# Fixed at installation. Needs twice the database, and 1 GB for the WAL.
storage:
  size: 8Gi
  className: ""

backups:
  # These four are fixed at installation. Each member gets a second volume, unless existingClaim names
  # a ReadWriteMany claim for all of them.
  enabled: true
  size: 20Gi
  className: ""
  existingClaim: ""
  interval: 1h
  keep: 48
  # Runs for each backup, with its path in $BACKUP. The image must have the program.
  command: ""

# Read only when the cluster is created.
restore:
  # A path in pod 0, such as /backups/etcd/etcd-2027-01-31T235959Z.db. The pod waits for the file.
  snapshot: ""
  bumpRevision: 1000000000
  # Create an empty cluster although pod 0 has backups.
  ignoreBackups: false

# Mutual TLS for clients and peers. It cannot be turned on or off after the installation.
tls:
  # Secrets with tls.crt, tls.key and ca.crt; set both, with different CAs.
  serverSecret: ""
  peerSecret: ""
  # Or let cert-manager create both, and a client certificate for root.
  certManager:
    enabled: false
    # Issues the server's and root's certificates. Defaults to a CA of this release; peers always have one.
    issuerRef: {}

auth:
  # A Secret with root's password in the key "password". Setting it enables authentication.
  rootPasswordSecret: ""

networkPolicy:
  enabled: true
  # Who may connect, besides pods of this namespace with the label <name>-client: "true".
  clientsFrom: []
  # Who may scrape the metrics port, which has no TLS and serves no keys.
  metricsFrom:
    - namespaceSelector:
        matchLabels: { kubernetes.io/metadata.name: monitoring }

podDisruptionBudget:
  enabled: true

# Needs the Prometheus Operator.
podMonitor:
  enabled: false
  interval: 15s
  labels: {}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 2379
  runAsGroup: 2379
  fsGroup: 2379
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

# Defaults to preferring a node per member.
affinity: {}
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
podAnnotations: {}

controller:
  resources:
    requests: { cpu: 10m, memory: 96Mi }
    limits: { memory: 256Mi }
