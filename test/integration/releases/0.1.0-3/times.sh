# SPDX-License-Identifier: Apache-2.0
# A time is the output of `date`.

start 1 "n1=$PEER_1" --backup-dir backups --backup-interval 1s
eventually "ls backups/*.db"
stop
export LC_ALL=C
restore --from backups --at "$(TZ=UTC date -d '1 minute')"
restore --from backups --at "$(TZ=EST5 date -R -d '1 minute')"
if restore --from backups --at "$(date -R -d '1 hour ago')"; then false; fi
