# SPDX-License-Identifier: Apache-2.0
# Scheduled backups with an upload, a restore from them with the default bump, and a recovery.

mkdir uploaded
start 1 "n1=$PEER_1" --rejoin --backup-dir backups --backup-interval 1s --backup-command 'cp "$BACKUP" uploaded/'
eventually "ctl put k precious"
eventually "grep -r precious uploaded"
stop
prints '(etcd-[0-9-]+T[0-9]{6}Z\.db.?)+' ls backups

restore --from backups
start 1 "n1=$PEER_1"
eventually "ctl get k"
prints '.*"revision":1000000002,.*' ctl get k -w json
prints '.*required revision has been compacted.*' ctl get k --rev 100
prints '.*required revision has been compacted.*' ctl watch k --rev 100
stop

mv n1 left
prints '.*Recovered left to n1, at revision 2000000002\..*' etcdx util recover left --data-dir n1
start 1 "n1=$PEER_1"
eventually "ctl get k"
prints precious ctl get k --print-value-only

# A voter with a wrong address does not stop the cluster.
ctl member add n2 --peer-urls "$PEER_2"
prints OK ctl put k still
