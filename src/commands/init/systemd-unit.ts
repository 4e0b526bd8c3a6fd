// SPDX-License-Identifier: Apache-2.0

/** A test keeps `deploy/etcdx.service` equal to this. */
export const SYSTEMD_UNIT = `[Unit]
Description=etcdx, a member of an etcd cluster
Wants=network-online.target
After=network-online.target

[Service]
Type=notify
# Without node:ffi, the member reports its state through a child process, systemd-notify.
NotifyAccess=all
User=etcdx
StateDirectory=etcdx
StateDirectoryMode=0700
# Compiled code, with which a restart is quicker.
CacheDirectory=etcdx
Environment=ETCDX_CACHE_DIR=/var/cache/etcdx
# Variables such as the credentials for --backup-to, if the file exists.
EnvironmentFile=-/etc/etcdx/environment
ExecStart=/opt/etcdx/bin/etcdx server --config-file=/etc/etcdx.yml
ExecReload=/opt/etcdx/bin/etcdx server --check-config --config-file=/etc/etcdx.yml
ExecReload=/bin/sh -c "kill -HUP $MAINPID"
# A member is ready when its cluster has a leader, which needs a quorum of members to be started.
TimeoutStartSec=infinity
# A stop must not wait for a child process that is stuck on a volume.
KillMode=mixed
Restart=on-failure
RestartSec=5
LimitNOFILE=65536

# The sandbox also applies to --backup-command. Only these two directories are writable: add
# others with ReadWritePaths=. MemoryDenyWriteExecute= would stop the JIT compiler, and
# ProcSubset=pid would hide /proc/locks, which shows whether etcd is using the data directory.
CapabilityBoundingSet=
LockPersonality=yes
NoNewPrivileges=yes
PrivateDevices=yes
PrivateTmp=yes
ProtectClock=yes
ProtectControlGroups=yes
ProtectHome=yes
ProtectHostname=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
ProtectProc=invisible
ProtectSystem=strict
RemoveIPC=yes
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
SystemCallArchitectures=native
SystemCallErrorNumber=EPERM
SystemCallFilter=@system-service
UMask=0077

[Install]
WantedBy=multi-user.target
`;
