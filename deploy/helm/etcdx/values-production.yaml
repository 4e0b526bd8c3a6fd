# The recommended values; see docs/kubernetes.md. Needs cert-manager and the Prometheus Operator.
# Also set image.repository, backups.to and backups.recipients.
# With a larger quota, set storage.size by docs/space.md#disk-space. An upgrade cannot change it.

tls:
  certManager:
    enabled: true

auth:
  rootPasswordSecret: etcd-password

backups:
  archive: true

# The AWS_ variables for the bucket. With a cloud role, set serviceAccount.annotations instead.
envFrom:
  - secretRef: { name: etcd-bucket }

audit:
  enabled: true

podMonitor:
  enabled: true

prometheusRule:
  enabled: true
