# SPDX-License-Identifier: Apache-2.0
#
# The machines of the manual's procedures. Each runs systemd, with the root $MACHINES/n<number>, in a
# cgroup below $CGROUP. It boots at its first command.

REPORT_FAILURES='set -E; trap '\''echo "failed: $BASH_COMMAND" >&2'\'' ERR'
eval "$REPORT_FAILURES"
umask 022

# enter NUMBER COMMAND...: runs a program on a machine, and fails if that is not running.
enter() {
  local pid
  read -r pid <"$CGROUP/n$1/init.scope/cgroup.procs" &&
    nsenter --target "$pid" --mount --pid --ipc --uts env PATH=/opt/etcdx/bin:/usr/sbin:/usr/bin HOME=/root "${@:2}"
}

boot() {
  [ ! -d "$CGROUP/n$1" ] || return 0
  mkdir -p "$CGROUP/n$1" "$MACHINES/n$1"
  # The inner subshell keeps the machine out of the script's jobs.
  (
    unshare --mount --pid --ipc --uts --fork --kill-child \
      sh -c 'echo 0 >"$0/cgroup.procs" && exec unshare --cgroup "$@"' "$CGROUP/n$1" \
      bash "$CHECKOUT/test/integration/docs/boot.sh" "$MACHINES/n$1" </dev/null >&2 &
    until enter "$1" systemctl is-active multi-user.target &>/dev/null; do
      kill -0 $! || exit 1
      sleep 0.1
    done
  )
}

# on NUMBER SCRIPT: runs commands on a machine, with this shell's functions, variables and directory.
on() {
  boot "$1"
  enter "$1" env --chdir="$PWD" bash -e -o pipefail -c "$(
    for each in $(compgen -v | grep -vxFe "$INHERITED" | grep -vxE 'BASH.*|FUNCNAME|PIPESTATUS'); do declare -p "$each"; done
    declare -f
  ); $REPORT_FAILURES; $2"
}

# ssh root@ADDRESS COMMAND..., where the address ends in the machine's number.
ssh() {
  boot "${1##*.}"
  enter "${1##*.}" env -i --chdir=/root PATH=/opt/etcdx/bin:/usr/sbin:/usr/bin HOME=/root sh -c "${*:2}"
}

# scp [-r] FILE... root@ADDRESS:[DIRECTORY]
scp() {
  local target=${*: -1}
  local host=${target%%:*} directory=${target#*:}
  local root=$MACHINES/n${host##*.}
  mkdir -p "$root/root"
  cp "${@:1:$#-1}" "$root${directory:-/root}"
  # On a busy machine, an election would fail the write that it interrupts.
  [ "$1" != -r ] || echo 'election-timeout: 8000' >>"$root/root/${2##*/}/etcdx.yml"
}

# logged UNIT TEXT: on a machine, waits until the unit's current process has logged the text.
logged() {
  until journalctl "_SYSTEMD_INVOCATION_ID=$(systemctl show --value -p InvocationID "$1")" | grep -F "$2" >/dev/null; do
    sleep 0.2
  done
}

# Runs a command, and then the commands that it printed, which are indented by four spaces.
follow_printed() {
  "$@" >printed
  cat printed
  eval "$(sed -n 's/^    //p' printed)"
}

save_journals() {
  for number in 1 2 3 4; do
    enter $number journalctl --lines=25 2>/dev/null | cut -c -400 || true
  done >"$MACHINES/journals"
}
trap save_journals EXIT

INHERITED=$(compgen -v)
