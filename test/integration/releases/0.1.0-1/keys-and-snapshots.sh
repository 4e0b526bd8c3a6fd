# SPDX-License-Identifier: Apache-2.0
# Keys, leases and transactions; a restore to read an overwritten value.

start 1 "n1=$PEER_1"
eventually "ctl get k"
prints OK ctl put k one
prints OK ctl put k two
prints '.*"mod_revision":3,"version":2,"value":"dHdv".*' ctl get k -w json
prints 'lease [0-9a-f]{16} granted with TTL\(600s\)' ctl lease grant 600
printf 'value("k") = "two"\n\nput t yes\n\nput t no\n\n' | prints 'SUCCESS.*OK' ctl txn
prints 1 ctl del t
ctl snapshot save s.db
prints '[0-9a-f]+, 5, 1, .*' etcdx util snapshot status s.db
stop

restore s.db
start 1 "n1=$PEER_1"
eventually "ctl get k"
prints one ctl get k --rev 2 --print-value-only
stop

restore s.db --mark-compacted=false
start 1 "n1=$PEER_1"
eventually "ctl get k"
prints '.*"revision":5,.*' ctl get k -w json
