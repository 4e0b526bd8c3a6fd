#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# `add-observer.sh VERSION DIRECTORY` adds to `observers/` the directories of an observer and its voter,
# which this built checkout of a release has written. It needs the URLs that `common.sh` names.
# The observer is killed after a Raft snapshot, so that it still has `member/observer-snapshots`.

HERE=$(dirname "$(realpath "$0")")
PATH=$(realpath "$2")/bin:$PATH
. "$HERE/common.sh"
cd "$(mktemp -d)"
FLAGS=(--snapshot-count 5 --snapshot-catchup-entries 2)
puts() { for i in $(seq 12); do ctl put "$1$i" "$(printf "%0$((i * i * 40))d" 0)" >/dev/null; done; }

start 1 "n1=$PEER_1" "${FLAGS[@]}"
voter=$PID
eventually "ctl endpoint health"
observe
eventually "grep 'made a backup' observer.log"
puts archived/
ctl compaction --physical "$(revision)"
eventually "metric $CLIENT_2 'etcdx_observer_comparisons_total{result=\"equal\"} 1'"
hash_of "$CLIENT_1" >archived-hash
# The directories keep their peer URLs, so the last ones are sockets in the working directory.
ctl member update n1 --peer-urls unix://n1:2380
eventually "etcdx ctl --endpoints $CLIENT_2 member list --consistency s | grep unix:"
eventually "[ ! -e observer/member/observer-snapshots ]"
stop
PID=$voter
stop

PEER_1=unix://n1:2380 start 1 n1=unix://n1:2380 "${FLAGS[@]}"
voter=$PID
eventually "ctl endpoint health"
puts copied/
observe
# The observer deletes the file as soon as it is up to date, which can be before the kill. A link keeps it.
until [ -e observer/member/observer-snapshots ]; do kill -0 "$PID"; done
ln observer/member/observer-snapshots .
eventually "grep 'applied snapshot' observer.log"
kill -KILL "$PID"
wait "$PID" || true
[ -e observer/member/observer-snapshots ] || mv observer-snapshots observer/member/
hash_of "$CLIENT_1" >hash
ctl member update observer --peer-urls unix://observer:2380
PID=$voter
stop

# A restarted voter has no entries before its last snapshot, and would have to send another one.
last_snapshot() { basename "$(ls "$1"/member/snap/*.snap | tail -n 1)"; }
[[ ! $(last_snapshot n1) > $(last_snapshot observer) ]] || { echo "the voter has a later snapshot: run this again" >&2; exit 1; }
ls observer/member/observer-{setup,evidence,snapshots}
tar -czSf "$HERE/observers/$1.tar.gz" --exclude='*.tmp' --exclude='member/lock*' n1 observer hash archived-hash
rm -rf --one-file-system "$PWD"
