# SPDX-License-Identifier: Apache-2.0
#
# `add-recorder.sh VERSION DIRECTORY` adds to `recorders/` the directory of an `etcdx backup` of this built
# checkout, its cluster, and a context for it. It needs the URLs that `common.sh` names.
# The command is killed and the cluster compacted, so the last writes are only in `recorder/wal`.

HERE=$(dirname "$(realpath "$0")")
PATH=$(realpath "$2")/bin:$PATH
. "$HERE/common.sh"
cd "$(mktemp -d)"
mkdir expected

# The files keep their URLs, so those are sockets in the working directory.
CLIENT_1=unix://n1:2379 PEER_1=unix://n1:2380
start 1 "n1=$PEER_1"
eventually "ctl endpoint health"
export ETCDX_CONFIG_DIR=config
etcdx ctl context add stored --endpoints "$CLIENT_1"
etcdx ctl context use stored

change before
expect backup
etcdx backup --endpoints "$CLIENT_1" --data-dir backup --archive-interval 1h >backup.log 2>&1 &
recorder=$!
eventually "grep 'made a backup' backup.log"
change recorded
expect backup
ctl put last last-recorded-value
expect backup
eventually "grep -r last-recorded-value backup/recorder/wal"
kill -KILL "$recorder"
wait "$recorder" || true
ctl compaction --physical "$(revision)"
stop

if grep -r last-recorded-value backup/backups; then exit 1; fi
tar -czSf "$HERE/recorders/$1.tar.gz" --exclude='*.tmp' --exclude='member/lock*' n1 backup config expected
rm -rf --one-file-system "$PWD"
