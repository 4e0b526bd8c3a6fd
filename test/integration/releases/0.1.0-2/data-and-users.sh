# SPDX-License-Identifier: Apache-2.0
# Copies keys with dump and load, and turns authentication on.

start 1 "n1=$PEER_1"
eventually "ctl get k"
ctl put /app/a 1
ctl dump /app/ >keys
prints 1 ctl del /app/a
ctl load <keys
prints 1 ctl get /app/a --print-value-only
prints 'User root created' ctl user add root:secret
ctl user grant-role root root
ctl auth enable
prints '.*user name is empty.*' ctl get /app/a
prints 1 ctl --user root:secret get /app/a --print-value-only
