// SPDX-License-Identifier: Apache-2.0
//
// What remains to be done after each command. Exactly the indented lines are shell commands.

import { isAbsolute, join, resolve } from "node:path";
import { shellWord } from "../../base/shell-word.ts";
import { CLIENT_FILE } from "./client-file.ts";
import { ADMIN, type ClusterDirectory, type Holder } from "./cluster-directory.ts";
import { CONFIG_FILE } from "./member-files.ts";
import { clientUrl, isLocal, type Member, peerUrl } from "./members.ts";

type Step = readonly [title: string, commands: readonly string[]];

function numbered(steps: readonly Step[]): string {
  return steps
    .filter(([, commands]) => commands.length > 0)
    .map(([title, commands], at) => {
      return `\n${at + 1}. ${title}:\n\n${commands.map((line) => `    ${line}\n`).join("")}`;
    })
    .join("");
}

function pathIn({ path }: ClusterDirectory, ...names: readonly string[]): string {
  const joined = join(path, ...names);
  // Otherwise it could be read as an option, or by scp as a host.
  return shellWord(/^-|:/.test(joined) && !isAbsolute(joined) ? `./${joined}` : joined);
}

/** By flag, which unlike the variable overrides settings for another cluster in the environment. */
function ctlAs(cluster: ClusterDirectory, path: string = ADMIN): string {
  return `etcdx ctl --client-config=${pathIn(cluster, path, CLIENT_FILE)}`;
}

/** Local members read their files where they are. */
function install(cluster: ClusterDirectory, members: readonly Member[]): string[] {
  return members
    .filter((member) => !isLocal(member))
    .map(({ name, host }) => {
      const target = host.includes(":") ? `'root@[${host}]:'` : `root@${host}:`;
      const copy = `scp -r ${pathIn(cluster, name)} ${target}`;
      return `${copy} && ssh root@${host} sh ${name}/install.sh`;
    });
}

function start(cluster: ClusterDirectory, members: readonly Member[]): Step {
  const title = `start ${members.length === 1 ? members[0]?.name : "the members"}`;
  if (!members.some(isLocal)) {
    const needs = "Each machine needs systemd, and the etcdx release tarball in /opt/etcdx";
    return [`Install and ${title}. ${needs}`, install(cluster, members)];
  }
  const commands = members.map(({ name }) => {
    const [config, log] = [pathIn(cluster, name, CONFIG_FILE), pathIn(cluster, name, "log")];
    return `etcdx server --config-file=${config} 2>>${log} &`;
  });
  return [`On this machine, ${title}`, commands];
}

function untilHealthy(cluster: ClusterDirectory): Step {
  const command = `until ${ctlAs(cluster)} endpoint health; do sleep 1; done`;
  return ["Wait until all members are healthy", [command]];
}

/**
 * Repeats a change until the member list shows it: it may be rejected at first, or take effect
 * although its response is lost. A member that has not started is listed by its peer URL alone.
 */
function membershipChange(cluster: ClusterDirectory, member: Member, isAdded: boolean): Step {
  const [ctl, url] = [ctlAs(cluster), peerUrl(member)];
  const title = isAdded ? "Add it to the running cluster" : "Remove it from the running cluster";
  const isListed = `row=$(echo "$row" | grep -F ' ${url},')`;
  // The settings that `member add` prints are in the member's file already.
  const change = isAdded
    ? `add ${member.name} --peer-urls='${url}' >/dev/null`
    : `remove "\${row%%,*}"`;
  return [
    `${title}. This is rejected for five seconds after a member has started`,
    [
      `until row=$(${ctl} member list) && ${isAdded ? "" : "! "}${isListed}; do`,
      `  ${ctl} member ${change} || sleep 2`,
      "done",
    ],
  ];
}

export function createdText(cluster: ClusterDirectory, expiry: string): string {
  const { members } = cluster;
  const ctl = ctlAs(cluster);
  const rows = [
    ...members.map((member) => [member.name, `the member at ${clientUrl(member)}`]),
    [ADMIN, "the certificate and client file of the user root"],
    ["ca", "the keys of both CAs: back them up, and keep them off the members"],
  ] as const;
  const width = Math.max(...rows.map(([name = ""]) => name.length));
  const table = rows.map(([name = "", text]) => `  ${`${name}/`.padEnd(width + 1)}  ${text}\n`);
  const even = `\nAn even number of members tolerates no more failures than one member fewer.\n`;
  const steps = numbered([
    start(cluster, members),
    untilHealthy(cluster),
    [
      "Keep the members from creating an empty cluster if they lose all their data. They keep running",
      [`etcdx init finish --dir=${pathIn(cluster)}`, ...install(cluster, members)],
    ],
    [
      "Enable RBAC. Until then, every client certificate has full access",
      ["user add root --no-password", "user grant-role root root", "auth enable"].map(
        (words) => `${ctl} ${words}`,
      ),
    ],
    [
      "Make it the default cluster of ctl and top, and write a key",
      [
        `export ETCDCTL_CLIENT_CONFIG=${shellWord(resolve(cluster.path, ADMIN, CLIENT_FILE))}`,
        `${ctl} put greeting hello`,
      ],
    ],
  ]);
  const bucket = cluster.protection?.backupTo;
  const backups =
    bucket === undefined
      ? `Backups and archive are on the members' data volumes: set backup-to in ${CONFIG_FILE} to upload them.`
      : `Verify the uploads with etcdx util snapshot list ${shellWord(bucket)}.`;
  const reads =
    cluster.protection?.auditedPrefixes === undefined
      ? `The audit log records no reads: set audit-log-read-prefixes in ${CONFIG_FILE} for keys with secrets.\n`
      : "";
  return `Created ${pathIn(cluster)}:

${table.join("")}${members.length % 2 === 0 ? even : ""}${steps}
For an application's certificate, run etcdx init add-client NAME.
The certificates expire on ${expiry}: run etcdx init renew before that.
${reads}${backups}
`;
}

export function contextText(cluster: ClusterDirectory): string {
  const file = pathIn(cluster, ADMIN, CLIENT_FILE);
  return `Once it runs, save it under a name: etcdx ctl context add NAME --client-config=${file}\n`;
}

/** A context has a copy of the client file, and so the endpoints of that time. */
function staleContextText(cluster: ClusterDirectory): string {
  const file = pathIn(cluster, ADMIN, CLIENT_FILE);
  return `If a context names this cluster, update it: etcdx ctl context add NAME --replace --client-config=${file}\n`;
}

export function addedMemberText(cluster: ClusterDirectory, member: Member): string {
  const others = cluster.members.filter(({ name }) => name !== member.name);
  const steps = numbered([
    [
      "First update the other members, so that none can bootstrap a second cluster after losing " +
        "its disk. They keep running",
      install(cluster, others),
    ],
    membershipChange(cluster, member, true),
    start(cluster, [member]),
    untilHealthy(cluster),
  ]);
  const created = `Created ${pathIn(cluster, member.name)}, and listed ${member.name}`;
  return `${created} in the files of all members and clients.\n${steps}\n${staleContextText(cluster)}`;
}

export function removedMemberText(cluster: ClusterDirectory, member: Member): string {
  const disable = `ssh root@${member.host} systemctl disable --now etcdx`;
  const steps = numbered([
    membershipChange(cluster, member, false),
    ["Update the other members. They keep running", install(cluster, cluster.members)],
    ["If its machine still exists, disable the service", isLocal(member) ? [] : [disable]],
  ]);
  return `Removed ${member.name} from the files of all members and clients.
${steps}
Its certificates stay valid: delete ${pathIn(cluster, member.name)}, and the keys on its machine.
${staleContextText(cluster)}`;
}

export function addedClientText(cluster: ClusterDirectory, user: string, { path }: Holder): string {
  const ctl = ctlAs(cluster);
  const steps = numbered([
    [
      `Create the user, with access to the keys below /${user}/ or a prefix of your choice`,
      [
        `${ctl} user add ${user} --no-password`,
        `${ctl} role add ${user}`,
        `${ctl} role grant-permission ${user} readwrite /${user}/ --prefix`,
        `${ctl} user grant-role ${user} ${user}`,
      ],
    ],
    ["Verify", [`${ctlAs(cluster, path)} put /${user}/greeting hello`]],
  ]);
  return `Created ${pathIn(cluster, path)} for the user ${user}. Give that directory to the application.
${user === "root" ? "" : steps}`;
}

export function renewedText(
  cluster: ClusterDirectory,
  holders: readonly Holder[],
  expiry: string,
): string {
  const members = holders.flatMap(({ member }) => member ?? []);
  const clients = holders.filter(({ member }) => member === undefined).map(({ path }) => path);
  const steps = numbered([
    ["Install the certificates. Members load them without a restart", install(cluster, members)],
    untilHealthy(cluster),
  ]);
  const copies = `\nReplace all copies of these directories: ${clients.join(", ")}.\n`;
  return `Renewed until ${expiry}: ${holders.map(({ path }) => path).join(", ")}.
${steps}${clients.length === 0 ? "" : copies}`;
}
