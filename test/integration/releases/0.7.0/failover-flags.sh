# SPDX-License-Identifier: Apache-2.0
# The flags and metrics of failover, and a member that redirects its clients because it is alone.

CLUSTER=n1=$PEER_1,n2=$PEER_2,n3=$PEER_3
start 1 "$CLUSTER" --redirect-clients --follower-commit
start 2 "$CLUSTER" --redirect-clients --follower-commit --early-election=false
second=$PID
ETCD_FOLLOWER_COMMIT=true start 3 "$CLUSTER" --repeat-lost-writes=false
eventually "ctl endpoint health --cluster"
ctl put key 1
prints 1 etcdx ctl --endpoints "$CLIENT_3" get key --print-value-only
curl -s "$CLIENT_1/metrics" >metrics
grep -q '^etcdx_early_elections_total ' metrics
grep -q '^etcdx_repeated_writes_total ' metrics

kill -KILL "$second" "$PID"
eventually "curl -s $CLIENT_1/metrics | grep '^etcdx_redirecting_clients{reason=\"isolated\"} 1'"
prints 503 curl -s -o ready -w '%{http_code}' "$CLIENT_1/readyz"
prints 1 ctl get key --consistency s --print-value-only
