# SPDX-License-Identifier: Apache-2.0
# Stand-ins for the administration commands in the manual's procedures. A machine is the directory
# $MACHINES/n<number>; $ROOT is the one on which a command runs.

set -E
trap 'echo "failed: $BASH_COMMAND" >&2' ERR

CHECKOUT=${BASH_SOURCE[0]%/test/integration/docs/*}

chown() { :; }

# scp FILE... root@ADDRESS:DIRECTORY, where the address ends in the machine's number.
scp() {
  if [ "$1" = -r ]; then
    copy_directory "$@"
    return
  fi
  local target=${*: -1}
  local host=${target%%:*}
  cp "${@:1:$#-1}" "$MACHINES/n${host##*.}${target#*:}"
}

# Like Type=notify, a start returns when the member is ready. The process holds $ROOT/running.
systemctl() {
  local unit=$ROOT/etc/systemd/system/${*: -1}.service command
  if [[ $1 =~ ^(stop|restart|disable)$ ]] && ! flock --nonblock "$ROOT/running" true; then
    kill "$(cat "$ROOT/pid")"
    flock "$ROOT/running" true
  fi
  [[ $1 =~ ^(start|restart|enable)$ ]] || return 0
  flock --nonblock "$ROOT/running" true || return 0
  command=$(shopt -s nullglob && sed -n 's/^ExecStart=//p' "$unit" "$unit".d/*.conf | tail -1)
  : >"$ROOT/log"
  (
    set -a
    [ ! -e "$ROOT/etc/etcdx/environment" ] || . "$ROOT/etc/etcdx/environment"
    [[ $unit != *observer* ]] || { . "$ROOT/etc/etcdx/observer.env" && command=${command/'${PEER_URL}'/$PEER_URL}; }
    flock 9 && { $command >>"$ROOT/log" 2>&1 & echo $! >"$ROOT/pid"; }
  ) 9>"$ROOT/running"
  [[ $* != *--no-block* ]] || return 0
  until grep -q "ready to serve client requests" "$ROOT/log"; do
    if flock --nonblock "$ROOT/running" true; then return 1; fi
    sleep 0.1
  done 2>/dev/null
}

# The stand-ins below run a script that `etcdx init` wrote, under sh, with the paths of a machine.
useradd() { :; }
chgrp() { :; }

# copy_directory -r DIRECTORY root@ADDRESS:
copy_directory() {
  local host=${3%:}
  local root=$MACHINES/n${host##*.}
  mkdir -p "$root/root" "$root/etc"
  cp -r "$2" "$root/root/"
  sed -i -E "s#/etc/|/var/lib/#$root&#g; s#/opt/etcdx/#$CHECKOUT/#g" \
    "$root/root/${2##*/}"/{etcdx.yml,etcdx.service,install.sh}
  # On a busy machine, an election would fail the write that it interrupts.
  echo 'election-timeout: 8000' >>"$root/root/${2##*/}/etcdx.yml"
}

# ssh root@ADDRESS COMMAND...
ssh() (
  export ROOT=$MACHINES/n${1##*.} PATH=$MACHINES/bin:$PATH
  mkdir -p "$MACHINES/bin"
  for name in systemctl useradd chgrp chown; do
    printf '#!/bin/bash\n. "%s"\n%s "$@"\n' "${BASH_SOURCE[0]}" $name >"$MACHINES/bin/$name"
    chmod +x "$MACHINES/bin/$name"
  done
  cd "$ROOT/root" && sh -c "${*:2}"
)

# Runs a command, and then the commands that it printed, which are indented by four spaces.
follow_printed() {
  "$@" >printed
  cat printed
  eval "$(sed -n 's/^    //p' printed)"
}
