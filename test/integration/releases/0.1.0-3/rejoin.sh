# SPDX-License-Identifier: Apache-2.0
# A member that has lost its disk rejoins with its usual flags.

cluster="n1=$PEER_1,n2=$PEER_2,n3=$PEER_3"
for n in 1 2 3; do start $n "$cluster" --rejoin; done
eventually "ctl put k v"
eventually "etcdx ctl --endpoints $CLIENT_3 get k"
stop
rm -rf n3
start 3 "$cluster" --rejoin
eventually "etcdx ctl --endpoints $CLIENT_3 get k | grep v"
prints '.*accede[0-9a-f]{10}, started, n3, [^ ]+ [^ ]+ false.*' ctl member list
