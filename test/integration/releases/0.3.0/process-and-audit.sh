# SPDX-License-Identifier: Apache-2.0
# The server's name, a reload, a search of the audit log, and the exit code of an unknown subcommand.

start 1 "n1=$PEER_1" --audit-log audit.log
eventually "ctl put k first"
prints etcdx cat "/proc/$PID/comm"
pgrep -f "^etcdx .*bin/etcdx server --name n1 " | grep -qx "$PID"

ctl snapshot save saved.db
eventually "etcdx util audit search audit.log --key k | grep -qi snapshot"
etcdx util audit search audit.log --key k | grep -i put >/dev/null

if ctl member nosuch; then exit 1; fi
stop
