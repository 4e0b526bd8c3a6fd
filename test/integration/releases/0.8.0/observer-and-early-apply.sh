# SPDX-License-Identifier: Apache-2.0
# An observer from its plan to its removal, an undo from its backups, and the flag and metrics of early apply.

start 1 "n1=$PEER_1" --early-apply
eventually "ctl endpoint health"
curl -s "$CLIENT_1/metrics" >metrics
grep -q '^etcdx_wal_backlog_bytes ' metrics
grep -q '^etcdx_wal_backlog_limit_bytes [1-9]' metrics

OBSERVE=(etcdx observe --endpoints "$CLIENT_1" --data-dir observer)
JOIN=(--peer-url "$PEER_2" --listen-client-urls "$CLIENT_2" --name spare)
"${OBSERVE[@]}" "${JOIN[@]}" --dry-run >plan
grep -q "add the learner spare at $PEER_2" plan
prints 1 eval "ctl member list | wc -l"

"${OBSERVE[@]}" "${JOIN[@]}" --listen-metrics-urls "$CLIENT_3" --backup-dir backups --backup-keep 2 \
  --archive-interval 1s -- --log-level info >observer.log 2>&1 &
observer=$!
eventually "etcdx util snapshot list backups | grep -F .db"
prints ".*, spare, $PEER_2, , true" eval "ctl member list | grep spare"

ctl put /app/a before
ctl del --prefix /app/
ctl compaction --physical
eventually "metric $CLIENT_3 'etcdx_observer_comparisons_total{result=\"equal\"} 1'"
curl -s "$CLIENT_3/metrics" >metrics
for name in lag_seconds restorable_seconds equal_seconds equal_revisions problem peak_bytes; do
  grep -q "^etcdx_observer_$name[ {]" metrics
done
eventually "ctl undo --prefix /app/ --to 2 --from backups --yes"
prints before ctl get /app/a --print-value-only

"${OBSERVE[@]}" --leave
wait "$observer"
prints 1 eval "ctl member list | wc -l"
