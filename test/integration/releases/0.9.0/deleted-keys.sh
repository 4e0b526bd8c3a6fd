# SPDX-License-Identifier: Apache-2.0
# `undo --deleted` after one delete for each key: from the cluster's history, and from the archive after a compaction.

start 1 "n1=$PEER_1" --backup-dir backups --archive --archive-interval 1s
eventually "etcdx util snapshot list backups | grep -F .db"
metric "$CLIENT_1" 'etcdx_archive_unprotected [01]'

for key in a b c; do ctl put "/app/$key" "$key"; done
for key in a b; do ctl del "/app/$key"; done
ctl put /app/c later
values() { ctl get --prefix /app/ --print-value-only | xargs; }

ctl undo --prefix /app/ --deleted --to 4 --yes
prints "a b later" values

for key in a b; do ctl del "/app/$key"; done
ctl compaction --physical
eventually "ctl undo --prefix /app/ --deleted --to 4 --from backups --yes"
prints "a b later" values
