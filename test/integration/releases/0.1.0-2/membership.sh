# SPDX-License-Identifier: Apache-2.0
# Grows a cluster: parses the new ID, moves the leader once it has started, and adds a voter next to a learner.

start 1 "n1=$PEER_1"
eventually "ctl get k"
id=$(ctl member add n2 --peer-urls "$PEER_2" | sed -nE 's/^Member +([0-9a-f]+) added to cluster .*/\1/p')
start 2 "n1=$PEER_1,n2=$PEER_2" --initial-cluster-state existing
eventually "ctl member list | grep '$id, started, n2, .*, false'"
prints "Leadership transferred from .* to +$id" ctl move-leader "$id"

eventually "ctl member add n3 --learner --peer-urls $PEER_3"
prints 'Member +[0-9a-f]+ added to cluster .*' ctl member add n4 --peer-urls "$CLIENT_3"
prints '.*, unstarted, , '"$PEER_3"', , true.*' ctl member list
