#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# boot.sh ROOT: makes that directory the root, and becomes systemd. It runs as process 1 of new namespaces.
# The machine has its own /etc, /var, users and journal. It shares the network, the working directory,
# and read-only, the host's /usr.

set -eu
[ $$ = 1 ]
shared=$PWD
mount --bind "$1" "$1"
cd "$1"
mkdir -p etc/{default,ssl,systemd/system} dev proc sys run tmp var/{lib,log,tmp} home root host base-units
chmod 1777 tmp var/tmp
for name in bin sbin lib lib64; do ln -s usr/$name $name; done

read_only() { mkdir -p "$2" && mount --bind -o ro "$1" "$2"; }
read_only /usr usr
read_only "$CHECKOUT" opt/etcdx
[ ! -d "$CHECKOUT/test/interop/bin" ] || read_only "$CHECKOUT/test/interop/bin" opt/etcd
mkdir -p ".$shared"
mount --bind "$shared" ".$shared"

mount -t tmpfs -o mode=755 tmpfs dev
cp -a /dev/{null,zero,full,random,urandom,tty} dev
mkdir dev/{pts,shm}
mount -t devpts -o newinstance devpts dev/pts
ln -s pts/ptmx dev/ptmx
mount -t proc proc proc
read_only proc/sys proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup

cp -a /etc/{alternatives,ld.so.cache,login.defs} etc
cp -L --parents /etc/{default/useradd,os-release,ssl/openssl.cnf} .
echo root:x:0:0::/root:/bin/bash >etc/passwd
echo root:x:0: >etc/group
echo 127.0.0.1 localhost >etc/hosts
echo "${1##*/}" >etc/hostname
tr -d - </proc/sys/kernel/random/uuid >etc/machine-id

# The host's own units would configure its kernel and devices, so the machine has only these.
unit() { printf '%s\n' '[Unit]' DefaultDependencies=no "${@:2}" >"base-units/$1"; }
for name in sysinit basic network network-online; do unit $name.target; done
unit multi-user.target {Requires,After}=systemd-journald.service
unit systemd-journald.socket '[Socket]' Listen{Stream=/run/systemd/journal/stdout,Datagram=/run/systemd/journal/socket}
unit systemd-journald.service {Requires,After}=systemd-journald.socket \
  '[Service]' Type=notify ExecStart=/lib/systemd/systemd-journald StandardOutput=null
printf '%s\n' '[Journal]' Storage=volatile ReadKMsg=no Audit= RateLimitBurst=0 >etc/systemd/journald.conf

pivot_root . host
cd /
umount --lazy /host
mount --make-rshared /
# These capabilities reach beyond the namespaces.
exec setpriv --bounding-set -audit_control,-audit_read,-audit_write,-net_admin,-sys_boot,-sys_module,-sys_rawio,-sys_time,-sys_tty_config,-syslog \
  env -i container=other SYSTEMD_UNIT_PATH=/etc/systemd/system:/base-units SYSTEMD_{,ENVIRONMENT_}GENERATOR_PATH=/none \
  /lib/systemd/systemd --system --unit=multi-user.target
