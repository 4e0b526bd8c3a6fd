# SPDX-License-Identifier: Apache-2.0
#
# For the scripts here. They run in an empty directory, with the release's bin/ in PATH, and with free
# ports in CLIENT_1 to CLIENT_3 and PEER_1 to PEER_3 as URLs.

set -euo pipefail
trap 'kill -KILL $(jobs -p) 2>/dev/null || true' EXIT
trap 'echo "failed in line $LINENO: $BASH_COMMAND" >&2' ERR

# start N CLUSTER [flags]: starts member nN, and sets PID.
start() {
  local n=$1 client=CLIENT_$1 peer=PEER_$1 cluster=$2
  shift 2
  etcdx server --name "n$n" --data-dir "n$n" --listen-client-urls "${!client}" \
    --advertise-client-urls "${!client}" --listen-peer-urls "${!peer}" \
    --initial-advertise-peer-urls "${!peer}" --initial-cluster "$cluster" "$@" >>"n$n.log" 2>&1 &
  PID=$!
}

stop() { kill "$PID"; wait "$PID" || true; }
ctl() { etcdx ctl --endpoints "$CLIENT_1" "$@"; }

# eventually COMMAND: polls until it succeeds.
eventually() {
  local end=$((SECONDS + 60))
  until eval "$1" >/dev/null 2>&1; do
    [ $SECONDS -lt $end ] || { echo "timed out: $1" >&2; return 1; }
    sleep 0.1
  done
}

# prints PATTERN COMMAND...: the whole output must match.
prints() {
  local pattern=$1 output
  shift
  output=$("$@" 2>&1) || true
  [[ $output =~ ^$pattern$ ]] || { echo "$* printed: $output" >&2; return 1; }
}

revision() { ctl get - -w json | grep -o '"revision":[0-9]*' | cut -d : -f 2; }

# change NAME: puts, an overwrite, a leased key and a delete.
change() {
  for i in 1 2 3; do ctl put "$1/$i" "$(printf "%0$((i * i * 200))d" "$i")" >/dev/null; done
  ctl put shared "$1" >/dev/null
  ctl put "$1/leased" v --lease "$(ctl lease grant 1000000 | cut -d ' ' -f 2)" >/dev/null
  ctl del "$1/2" >/dev/null
}

# expect NAME: saves all keys as expected/NAME-REVISION.
expect() { ctl get --prefix "" -w json >"expected/$1-$(revision)"; }

# observe [flags]: starts an observer of n1 at PEER_2 and CLIENT_2, and sets PID.
observe() {
  etcdx observe --endpoints "$CLIENT_1" --peer-url "$PEER_2" --listen-client-urls "$CLIENT_2" \
    --data-dir observer --archive-interval 1s "$@" >observer.log 2>&1 &
  PID=$!
}

metric() { curl -s "$1/metrics" | grep -x "$2" >/dev/null; }
hash_of() { etcdx ctl --endpoints "$1" endpoint hashkv -w json | grep -o '"hash":[0-9]*'; }
