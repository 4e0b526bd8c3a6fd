// SPDX-License-Identifier: Apache-2.0
//
// A member's configuration, and the script that installs it. ADR 37 explains why neither lets a
// member bootstrap a second cluster.

import { join } from "node:path";
import type { Files } from "./files.ts";
import {
  addressOptions,
  initialCluster,
  isLocal,
  type Member,
  metricsListenUrl,
} from "./members.ts";
import { ENVIRONMENT_FILE, type Protection, protectionText } from "./protection.ts";
import { SYSTEMD_UNIT } from "./systemd-unit.ts";

export const CONFIG_FILE = "etcdx.yml";
export const INSTALL_SCRIPT = "install.sh";

export interface Placement {
  readonly clusterId: string;
  readonly members: readonly Member[];
  /** The member's directory, absolute. A local member runs from there. */
  readonly directory: string;
  readonly state: "new" | "existing";
  readonly protection: Protection | undefined;
  /** The text of the service's variables, if there are any. */
  readonly environment: string | undefined;
}

/** All files of a member except its certificates and keys. */
export function memberFiles(member: Member, placement: Placement): Files {
  const config = { [CONFIG_FILE]: configText(member, placement) };
  if (isLocal(member)) return config;
  return {
    ...config,
    ...(placement.environment !== undefined && { [ENVIRONMENT_FILE]: placement.environment }),
    "etcdx.service": SYSTEMD_UNIT,
    [INSTALL_SCRIPT]: installScript(member, placement.clusterId),
  };
}

function configText(member: Member, placement: Placement): string {
  const { members, directory, state, protection } = placement;
  const quoted = JSON.stringify;
  const within = (installed: string) => (name: string) =>
    quoted(isLocal(member) ? join(directory, name) : `${installed}/${name}`);
  const [tls, data] = [within("/etc/etcdx"), within("/var/lib/etcdx")];
  const addresses = Object.entries(addressOptions(member, members));
  return `${addresses.map(([name, value]) => `${name}: ${quoted(value)}`).join("\n")}
initial-cluster-state: ${state}
data-dir: ${data("data")}
# Metrics and health checks, without TLS or authentication. This port serves no keys.
listen-metrics-urls: ${quoted(metricsListenUrl(member))}
client-transport-security:
  cert-file: ${tls("server.pem")}
  key-file: ${tls("server.key")}
  trusted-ca-file: ${tls("client-ca.pem")}
  client-cert-auth: true
peer-transport-security:
  cert-file: ${tls("peer.pem")}
  key-file: ${tls("peer.key")}
  trusted-ca-file: ${tls("peer-ca.pem")}
  client-cert-auth: true
# History older than this is compacted.
auto-compaction-mode: periodic
auto-compaction-retention: 1h
# One member saves a backup each hour. Backups on the data volume are lost with it: upload them, or
# use another volume and add it to ReadWritePaths= in the unit.
backup-dir: ${data("backups")}
backup-interval: 1h
${protectionText(protection, data("audit.log"))}`;
}

/** A configuration for the running cluster of these members. Its other settings are unchanged. */
export function withMembers(config: string, members: readonly Member[]): string {
  const lines = [
    `initial-cluster: ${JSON.stringify(initialCluster(members))}\n`,
    "initial-cluster-state: existing\n",
  ];
  const rest = config.replace(
    /^["']?initial-cluster(?:-state)?["']? *:[^\n]*(?:\n[ \t][^\n]*)*\n?/gm,
    () => lines.splice(0).join(""),
  );
  return lines.length === 0 ? rest : `${rest.trimEnd()}\n${lines.join("")}`;
}

export function installScript({ name }: Member, clusterId: string): string {
  return `#!/bin/sh
# Installs and starts the member ${name}. Run it as root on the member's machine.
# When run again, it updates the certificates and the list of members, and does not restart the member.
# It updates the other settings and the variables only if they were edited here and not on the machine.
# With --no-start, the member is not started, and never creates an empty cluster.
# --restore also restores its data from the bucket; further flags go to snapshot restore.
set -eu
cd "$(dirname "$0")"
umask 027
fail() { echo "Error: $*" >&2; exit 1; }
case "$*" in
  "" | --no-start | --restore | "--restore "*) mode=\${1:-} ;;
  *) fail "usage: sh install.sh [--no-start | --restore [FLAG...]]" ;;
esac

[ -x /opt/etcdx/bin/etcdx ] || fail "/opt/etcdx/bin/etcdx is missing: install the release tarball first"
identity="${name} of cluster ${clusterId}"
if [ -e /etc/etcdx/identity ]; then
  found=$(cat /etc/etcdx/identity)
  [ "$found" = "$identity" ] ||
    fail "this machine has the member $found: stop it, and move /etc/etcdx, /etc/etcdx.yml and /var/lib/etcdx away"
else
  for file in /etc/etcdx.yml /etc/etcdx/*.key; do
    [ ! -e "$file" ] || fail "$file belongs to another installation: move it away"
  done
fi
${checkOfAuthorities(name, clusterId)}

id etcdx >/dev/null 2>&1 || useradd --system --user-group --home-dir /var/lib/etcdx etcdx
mkdir -p /etc/etcdx
chgrp etcdx /etc/etcdx
# Replaces a file atomically with the standard input.
put() { cat >"$1.part"; chgrp etcdx "$1.part"; sync "$1.part"; mv "$1.part" "$1"; }
echo "$identity" | put /etc/etcdx/identity
for file in *.key *.pem; do put "/etc/etcdx/$file" <"$file"; done

${choiceOfFiles(name)}
configure() {
  members=$(grep '^initial-cluster:' etcdx.yml) || fail "etcdx.yml has no initial-cluster"
  settings=$(edits "$config")
  printf '%s\\n' "$settings" "$members" "initial-cluster-state: $1" | put /etc/etcdx/next.yml
  report=$(/opt/etcdx/bin/etcdx server --check-config --config-file=/etc/etcdx/next.yml) ||
    fail "$config is invalid: $(echo "$report" | grep '^Problem')"
  mv /etc/etcdx/next.yml /etc/etcdx.yml
  sync /etc/
}
# A member of a cluster that has run must never bootstrap, even after the loss of its disk.
state=new
if [ -n "$mode" ] || [ -d /var/lib/etcdx/data/member/wal ] ||
  grep -qs '^initial-cluster-state:.*existing' etcdx.yml /etc/etcdx.yml; then
  state=existing
fi
configure $state
[ "$config" != etcdx.yml ] || put /etc/etcdx/.installed-etcdx.yml <etcdx.yml

[ -e /etc/systemd/system/etcdx.service ] || install -D -m 644 etcdx.service /etc/systemd/system/etcdx.service
systemctl daemon-reload
${restoreOrStart(name)}`;
}

/** The part of the script that keeps a CA out once an operator has replaced it on the machine. */
function checkOfAuthorities(name: string, clusterId: string): string {
  // In DER, the 91 bytes of a P-256 public key follow the subject. Both stay when a CA is extended.
  const pattern = `${Buffer.from(`-ca ${clusterId}`).toString("hex")}3059.{178}`;
  return `# Prints the name and the public key of the CA that etcdx init created, if the file has it.
own_ca() {
  sed -n '/-BEGIN/,/-END/p' "$1" | grep -v -e ----- | tr -d '\\r' | base64 -d |
    od -An -v -tx1 | tr -d ' \\n' | grep -Eo '${pattern}'
}
for file in peer-ca.pem client-ca.pem; do
  if [ -s /etc/etcdx/$file ] && own=$(own_ca $file) && ! own_ca /etc/etcdx/$file | grep -qF "$own"; then
    fail "${name}/$file has a CA that this machine no longer trusts, and whose key may have leaked." \\
      "Keep the machine's certificates with: cp /etc/etcdx/*.pem /etc/etcdx/*.key $PWD/" \\
      "(to trust that CA again, delete /etc/etcdx/$file). Then repeat this script"
  fi
done`;
}

/** The part of the script that installs the variables, and sets `config`. */
function choiceOfFiles(name: string): string {
  return `# Prints the copy of a file to use: $1 from this directory, or $2 on the machine.
choose() {
  last=/etc/etcdx/.installed-$1
  if [ ! -e "$2" ] || [ "$(edits "$1")" = "$(edits "$2")" ] ||
    { [ -e "$last" ] && [ "$(edits "$last")" = "$(edits "$2")" ]; }; then
    echo "$1"
  else
    echo "Warning: keeping $2, which differs from ${name}/$1. New hosts get ${name}/$1: copy $2 there" >&2
    echo "$2"
  fi
}
edits() { grep -Ev '^initial-cluster(-state)?:' "$1" || true; }
if [ -e ${ENVIRONMENT_FILE} ] && [ "$(choose ${ENVIRONMENT_FILE} /etc/etcdx/${ENVIRONMENT_FILE})" = ${ENVIRONMENT_FILE} ]; then
  for file in ${ENVIRONMENT_FILE} .installed-${ENVIRONMENT_FILE}; do put "/etc/etcdx/$file" <${ENVIRONMENT_FILE}; done
fi

config=$(choose etcdx.yml /etc/etcdx.yml)`;
}

function restoreOrStart(name: string): string {
  return `if [ "$mode" = --restore ]; then
  shift
  setting() { sed -n "s/^$1: *//p" /etc/etcdx.yml | sed -E "s/ +#.*//; s/^[\\"'](.*)[\\"'] *\\$/\\1/"; }
  bucket=$(setting backup-to) data=$(setting data-dir)
  case "$bucket $*" in s3://* | *--from*) ;; *) fail "/etc/etcdx.yml has no backup-to: add --from" ;; esac
  mkdir -p /var/lib/etcdx
  set -a
  [ ! -e /etc/etcdx/${ENVIRONMENT_FILE} ] || . /etc/etcdx/${ENVIRONMENT_FILE}
  set +a
  /opt/etcdx/bin/etcdx util snapshot restore --from "$bucket" --to latest --name ${name} \\
    --data-dir "$data" --wal-dir "$(setting wal-dir)" --initial-cluster "$(setting initial-cluster)" \\
    --initial-advertise-peer-urls "$(setting initial-advertise-peer-urls)" "$@"
  chown -R etcdx: /var/lib/etcdx "$data" $(setting wal-dir)
  echo "${name} is restored, but not started. Once all members are: systemctl enable --now --no-block etcdx"
  exit
elif [ "$mode" = --no-start ]; then
  echo "${name} is installed, but not started. After the restore: systemctl enable --now --no-block etcdx"
  exit
elif [ $state = new ] && [ "\${members#*,}" = "$members" ]; then
  # A single member has no peer that could report the cluster, so it may bootstrap only this once.
  systemctl enable --now etcdx
  configure existing
else
  systemctl enable --now --no-block etcdx
fi
echo "${name} is installed. Its server log: journalctl -u etcdx"
`;
}
