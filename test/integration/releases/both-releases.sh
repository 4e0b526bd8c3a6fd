# SPDX-License-Identifier: Apache-2.0
#
# This checkout and the built checkout $PREVIOUS_RELEASE, on one data directory and in one cluster.

# Without it, `previous` would find this checkout.
[ -x "$PREVIOUS_RELEASE/bin/etcdx" ] || { echo "$PREVIOUS_RELEASE has no bin/etcdx" >&2; exit 1; }

THIS=$PATH
previous() { PATH=$PREVIOUS_RELEASE/bin:$THIS; }
current() { PATH=$THIS; }
healthy() { eventually "etcdx ctl --endpoints $1 endpoint health"; }
puts() { for i in $(seq 12); do ctl put "$1$i" "$(printf "%0$((i * i * 40))d" 0)" >/dev/null; done; }
FLAGS=(--snapshot-count 5 --snapshot-catchup-entries 2)

# Upgrade, rollback and upgrade again; the last rollback follows a crash and defragments.
HASH=
for step in previous current previous current previous current; do
  $step
  [ "$step${CRASHED-}" != previous1 ] || etcdx util defrag --data-dir n1
  start 1 "n1=$PEER_1" "${FLAGS[@]}"
  healthy "$CLIENT_1"
  [ -z "$HASH" ] || prints "$HASH" hash_of "$CLIENT_1"
  [ $step = previous ] || eventually "metric $CLIENT_1 'etcdx_store_checksums_complete 1'"
  puts "$step$SECONDS/"
  HASH=$(hash_of "$CLIENT_1")
  if [ $step = current ] && [ -n "${UPGRADED-}" ] && [ -z "${CRASHED-}" ]; then
    kill -KILL "$PID"
    wait "$PID" || true
    CRASHED=1
  else
    stop
    etcdx util check --data-dir n1
  fi
  [ $step = previous ] || UPGRADED=1
done

# Raft snapshots from each release to each release.
for pair in "current previous" "previous current" "current current"; do
  read -r leader learner <<<"$pair"
  rm -rf n2
  $leader
  start 1 "n1=$PEER_1" "${FLAGS[@]}"
  LEADER=$PID
  healthy "$CLIENT_1"
  puts "$leader$learner/"
  eventually "ctl member add n2 --learner --peer-urls $PEER_2"
  $learner
  : >n2.log
  start 2 "n1=$PEER_1,n2=$PEER_2" --initial-cluster-state existing
  eventually "grep -q 'ready to serve' n2.log"
  grep -q 'applied snapshot' n2.log
  eventually "ctl member promote $(ctl member list | grep n2 | cut -d, -f1)"
  prints "$(hash_of "$CLIENT_1")" hash_of "$CLIENT_2"
  [ "$learner" = previous ] || metric "$CLIENT_2" 'etcdx_store_checksums_complete 1'
  eventually "ctl member remove $(ctl member list | grep n2 | cut -d, -f1)"
  stop 2>/dev/null || true
  PID=$LEADER
  stop
done
if grep -i 'corrupt:' n1.log; then exit 1; fi
