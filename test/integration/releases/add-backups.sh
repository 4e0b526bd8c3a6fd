# SPDX-License-Identifier: Apache-2.0
#
# `add-backups.sh VERSION DIRECTORY` adds to `backups/` the files that this built checkout of a release
# writes outside a data directory, as far as it has the feature. It needs the URLs that `common.sh` names.
#
#   plain/, encrypted/  a member's backups and archive; `key` decrypts the latter
#   wiped/              plain/, continued by a member that has lost its data but has the same IDs
#   expected/NAME-REV   the release's own response with all keys at a revision that NAME/ can restore
#   audit.log           the audit records of the writes
#   bundle.json         the facts of `doctor` while the alarm NOSPACE is raised

HERE=$(dirname "$(realpath "$0")")
PATH=$(realpath "$2")/bin:$PATH
. "$HERE/common.sh"
cd "$(mktemp -d)"
mkdir expected
has() { etcdx server --help 2>&1 | grep -e "$1" >/dev/null; }
serve() { start 1 "n1=$PEER_1" "$@"; eventually "ctl endpoint health"; }
archived() { eventually "ls $1/archive | grep -E -- '-$(revision)-[0-9a-f]+\.seg'"; }

# record NAME [flags]
record() {
  local name=$1 flags=(--backup-dir "$@")
  rm -rf n1
  serve
  change before
  expect "$name"
  stop
  has --archive-interval && flags+=(--archive --archive-interval 1h)
  serve "${flags[@]}"
  eventually "ls $name/*.db*"
  eventually "grep 'made a backup' n1.log"
  if has --archive-interval; then
    # Entries that are archived after a crash have no exact times.
    change crashed
    expect "$name"
    kill -KILL "$PID"
    wait "$PID" || true
    serve "${flags[@]}" --archive-interval 1s
    change archived
    expect "$name"
    archived "$name"
  fi
  stop
  : >n1.log
}

audit=()
has --audit-log && audit=(--audit-log audit.log)
record plain "${audit[@]}"
if has --archive-interval; then
  cp -a plain wiped
  rm -rf n1
  despite=()
  has --bootstrap-despite-backups && despite=(--bootstrap-despite-backups)
  serve --backup-dir wiped --backup-interval 3s --backup-keep 0 --archive --archive-interval 1s "${despite[@]}"
  eventually "grep 'made a backup' n1.log"
  change wiped
  expect wiped
  archived wiped
  stop
  : >n1.log
fi
if has --backup-recipients; then
  age-keygen -o key 2>/dev/null
  record encrypted --backup-recipients "$(age-keygen -y key)"
fi
if etcdx doctor --help 2>&1 | grep -e --bundle >/dev/null; then
  serve --quota-backend-bytes 1
  ctl put full 1 || true
  etcdx doctor --endpoints "$CLIENT_1" --bundle bundle.json >/dev/null || true
  stop
fi

rm -rf n1 n1.log
tar -czSf "$HERE/backups/$1.tar.gz" -- *
rm -rf --one-file-system "$PWD"
