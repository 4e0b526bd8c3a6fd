# SPDX-License-Identifier: Apache-2.0
# The size of the store's file, what doctor and top report at the quota, and offline commands.

start 1 "n1=$PEER_1" --quota-backend-bytes 262144 --listen-metrics-urls "$CLIENT_2"
eventually "ctl put k small"
grep -q '^etcdx_store_file_bytes [1-9]' <<<"$(curl -s "$CLIENT_2/metrics")"
value=$(printf '%060000d' 0)
eventually "(ctl put k $value 2>&1 || true) | grep 'database space exceeded'"
eventually "ctl alarm list | grep NOSPACE"

exit_code() { "$@" --endpoints "$CLIENT_1" --metrics-endpoints "$CLIENT_2" >report 2>errors || echo $?; }
prints 1 exit_code etcdx top --once
prints 2 exit_code etcdx doctor -w json
node -e '
  const assert = require("node:assert");
  const { checks, findings } = JSON.parse(require("node:fs").readFileSync("report"));
  for (const name of ["endpoints", "hashes", "elections", "membership", "load", "cpu", "memory", "audit"])
    assert.ok(checks.some(({ check }) => check === name), name);
  assert.ok(findings.some(({ severity, command, remedy }) => severity === "critical" && command && remedy));
'

ctl compaction --physical "$(ctl del k -w json | grep -o '"revision":[0-9]*' | cut -d: -f2)"
eventually "ctl alarm disarm && ctl put k small"
hash=$(ctl endpoint hashkv -w json | grep -o '"hash":[0-9]*')
stop
grep -qF "$hash" <<<"$(etcdx util hashkv --data-dir n1 -w json)"
etcdx util check --data-dir n1 -w yaml
