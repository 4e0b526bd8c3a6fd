# /etc/etcdx.yml for deploy/etcdx.service: one member of a cluster of three. Change names and addresses.
name: n1
data-dir: /var/lib/etcdx/data
listen-client-urls: http://10.0.0.1:2379,http://localhost:2379
advertise-client-urls: http://10.0.0.1:2379
listen-peer-urls: http://10.0.0.1:2380
initial-advertise-peer-urls: http://10.0.0.1:2380
initial-cluster: n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380
# History older than this is compacted. Without compaction, it fills the quota.
auto-compaction-retention: 1h
# One member saves a backup each hour. Here they share the data volume: all are lost with the disk, and if
# 48 do not fit, older ones are deleted early, which raises an alert. Upload them, or use another volume
# and add it to ReadWritePaths= in the unit.
backup-dir: /var/lib/etcdx/backups
# Recommended: the writes between backups, an upload of both, and a record of who changed what.
# archive: true
# backup-to: s3://my-backups/etcd
# audit-log: /var/lib/etcdx/audit.log
