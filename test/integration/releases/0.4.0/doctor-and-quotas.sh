# SPDX-License-Identifier: Apache-2.0
# A quota by prefix with its metrics, and the output of doctor that scripts read.

start 1 "n1=$PEER_1" --prefix-quotas 'prefix=/tenants/*/ bytes=8KiB' --quota-reserve 5%
eventually "ctl put /tenants/b/k small"
value=$(printf '%03000d' 0)
eventually "(ctl put /tenants/a/k $value 2>&1 || true) | grep 'etcdx: prefix quota exceeded'"
prints OK ctl put /tenants/b/k other
prints 1 ctl del /tenants/a/k
metrics=$(curl -s "$CLIENT_1/metrics")
grep -q '^etcdx_prefix_quota_bytes{prefix="/tenants/a/"} 8192$' <<<"$metrics"
grep -q '^etcdx_build_info{' <<<"$metrics"

# The findings depend on this machine's disk.
code=0
etcdx doctor --endpoints "$CLIENT_1" --bundle facts.json -w json >live.json || code=$?
stop
etcdx doctor --from facts.json -w json >saved.json || [ $? = $code ]
CODE=$code node -e '
  const assert = require("node:assert");
  const [live, saved] = ["./live.json", "./saved.json"].map(require);
  assert.strictEqual(live.status, ["ok", "warning", "critical", "unknown"][process.env.CODE]);
  assert.ok(live.checks.length > 0 && live.checks.every(({ check, status }) => check && status));
  assert.deepStrictEqual([saved.status, saved.findings], [live.status, live.findings]);
'
