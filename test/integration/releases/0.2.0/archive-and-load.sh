# SPDX-License-Identifier: Apache-2.0
# A load that skips a key, a check of a backup, and a restore from the archive.

start 1 "n1=$PEER_1" --backup-dir backups --backup-interval 2s --backup-keep 0 --archive
eventually "ls backups/*.db"
# Scripts find the server by the path of the program.
grep -qa "bin/etcdx.server.--name.n1" "/proc/$PID/cmdline"

ctl put k first
echo '{"key":"leased","value":"v","lease":"1234"}' | ctl load
prints '' ctl get leased
ctl snapshot save saved.db
prints '[0-9a-f]+, 2, 1, [0-9.]+ kB, [0-9.]*' etcdx util snapshot status saved.db
ctl put k second
stop

restore --from backups --to 2
start 1 "n1=$PEER_1"
eventually "ctl get k"
prints first ctl get k --print-value-only
