# SPDX-License-Identifier: Apache-2.0
# A transfer and a crash of the leader, and what metrics, top and doctor then report.

CLUSTER=n1=$PEER_1,n2=$PEER_2,n3=$PEER_3
start 1 "$CLUSTER"
start 2 "$CLUSTER"
start 3 "$CLUSTER"
all() { etcdx "$@" --endpoints "$CLIENT_1,$CLIENT_2,$CLIENT_3"; }
eventually "all ctl endpoint health"
third=$(ctl member list | grep ', n3,' | cut -d, -f1)
prints "Leadership transferred from [0-9a-f]+ to $third" all ctl move-leader "$third"
ctl put before 1

kill -KILL "$PID"
wait "$PID" || true
eventually "ctl put after 2"
prints 1 ctl get before --print-value-only
prints '\{"health":"true","reason":""\}' curl -s "$CLIENT_1/health"
eventually "curl -s $CLIENT_1/metrics | grep '^etcd_network_active_peers{.*Remote=\"$third\"} 0'"

exit_code() { all "$@" >report 2>errors || echo $?; }
prints 1 exit_code top --once
grep -q DEGRADED report
prints 2 exit_code doctor -w json
node -e '
  const { findings } = JSON.parse(require("node:fs").readFileSync("report"));
  require("node:assert").ok(findings.some((it) => it.severity === "critical" && JSON.stringify(it).includes("n3")));
'
