# SPDX-License-Identifier: Apache-2.0
#
# This checkout resumes the `etcdx backup` in the file $1, which `add-recorder.sh` has made.

tar -xzf "$1" --no-same-owner
CLIENT_1=unix://n1:2379 PEER_1=unix://n1:2380
pairs() { grep -o '"kvs":.*'; }
restored() {
  rm -f restored.db
  etcdx util snapshot restore --from backup/backups --to "$1" --bump-revision 0 --output restored.db >/dev/null &&
    etcdx ctl get --prefix "" --snapshot restored.db -w json | pairs
}

start 1 "n1=$PEER_1"
eventually "ctl endpoint health"
# Only the stored context has this endpoint.
prints last-recorded-value env ETCDX_CONFIG_DIR=config etcdx ctl get last --print-value-only

etcdx backup --endpoints "$CLIENT_1" --data-dir backup --archive-interval 1s >backup.log 2>&1 &
change later
expect backup
eventually "restored $(revision)"
for file in expected/backup-*; do
  [ "$(restored "${file##*-}")" = "$(pairs <"$file")" ]
done
if grep -E 'skipped revisions|restored or replaced|"level":"error"' backup.log; then exit 1; fi
