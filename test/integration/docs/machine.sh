# SPDX-License-Identifier: Apache-2.0
# Stand-ins for the administration commands in the manual's procedures. A machine is the directory
# $MACHINES/n<number>; $ROOT is the one on which a command runs.

set -E
trap 'echo "failed: $BASH_COMMAND" >&2' ERR

chown() { :; }

# scp FILE... root@ADDRESS:DIRECTORY, where the address ends in the machine's number.
scp() {
  local target=${*: -1}
  local host=${target%%:*}
  cp "${@:1:$#-1}" "$MACHINES/n${host##*.}${target#*:}"
}

# Like Type=notify, a start returns when the member is ready. The process holds $ROOT/running.
systemctl() {
  local unit=$ROOT/etc/systemd/system/${*: -1}.service command
  if [[ $1 =~ ^(stop|restart)$ ]] && ! flock --nonblock "$ROOT/running" true; then
    kill "$(cat "$ROOT/pid")"
    flock "$ROOT/running" true
  fi
  [[ $1 =~ ^(start|restart|enable)$ ]] || return 0
  command=$(shopt -s nullglob && sed -n 's/^ExecStart=//p' "$unit" "$unit".d/*.conf | tail -1)
  : >"$ROOT/log"
  (flock 9 && { $command >>"$ROOT/log" 2>&1 & echo $! >"$ROOT/pid"; }) 9>"$ROOT/running"
  [[ $* != *--no-block* ]] || return 0
  until grep -q "ready to serve client requests" "$ROOT/log"; do
    if flock --nonblock "$ROOT/running" true; then return 1; fi
    sleep 0.1
  done 2>/dev/null
}
