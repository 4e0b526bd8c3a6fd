# SPDX-License-Identifier: Apache-2.0
#
# This checkout resumes the observer in the file $1, which `add-observer.sh` has made.

tar -xzf "$1" --no-same-owner
equal() { metric "$CLIENT_2" "etcdx_observer_comparisons_total{result=\"equal\"} $1"; }
restored_hash() {
  rm -rf restored
  etcdx util snapshot restore --from observer/backups --to "$1" --bump-revision 0 --data-dir restored >/dev/null
  etcdx util hashkv --data-dir restored -w json | grep -o '"hash":[0-9]*'
}

# The archive ends at revision 13, before the Raft snapshot.
[ "$(restored_hash 13)" = "$(cat archived-hash)" ]

# Only the addresses change. The voter is still stopped, so the data is the observer's own.
sed -i -E "s|(\"peerUrl\":\")[^\"]*|\1$PEER_2|; s|(\"voterUrls\":\[\")[^\"]*|\1unix://n1:2380|" observer/member/observer-setup
observe
observer=$PID
eventually "equal 1"
[ "$(hash_of "$CLIENT_2")" = "$(cat hash)" ]
metric "$CLIENT_2" 'etcdx_observer_equal_revisions 12'
grep -q 'pauses before it takes another Raft snapshot' observer.log

PEER_1=unix://n1:2380 start 1 n1=unix://n1:2380
eventually "ctl endpoint health"
ctl member update observer --peer-urls "$PEER_2"
eventually "grep 'made a backup' observer.log"
ctl put later 1
ctl compaction --physical latest
eventually "equal 2"
hash=$(hash_of "$CLIENT_1")
eventually '[ "$(restored_hash latest)" = "$hash" ]'
PID=$observer
stop
if grep -E 'rebuil|applied snapshot|starting a new timeline|"level":"error"' observer.log >&2; then exit 1; fi
etcdx util check --data-dir observer
