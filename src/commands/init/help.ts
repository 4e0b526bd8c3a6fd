// SPDX-License-Identifier: Apache-2.0

import { type CommandHelp, manifestFlag } from "../../cli/help/manifest.ts";

export const DIRECTORY_DEFAULT = "etcdx-cluster";
export const DAYS_DEFAULT = "365";

const dir = manifestFlag("dir", "path", "directory with the cluster's files", DIRECTORY_DEFAULT);
const days = manifestFlag("days", "int", "validity of the new certificates", DAYS_DEFAULT);
const member = {
  name: "member",
  required: true,
  description:
    "NAME=HOST[:PORT][,ALIAS...]. PORT is the client port, 2379 by default; the next two are for " +
    "peers and metrics. An ALIAS is a further name or address for the certificates",
};

export const initHelp: readonly CommandHelp[] = [
  {
    id: "init",
    summary: "Creates the certificates and configuration of a secure cluster",
    description:
      "Writes a directory for each member, with its configuration, certificates and systemd unit, " +
      "and one for the administrator. Then prints the steps that start the cluster and enable RBAC. " +
      "It contacts no machine and overwrites nothing.\n\n" +
      "Members at localhost or 127.0.0.x run on this machine, from their directories.",
    usage: ["init NAME=HOST... [--dir=etcdx-cluster] [--days=365]"],
    examples: [
      "etcdx init n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3",
      "etcdx init n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3 --backup-to=s3://my-backups/etcd --environment-file=aws.env",
      "etcdx init n1=localhost:12379 n2=localhost:22379 n3=localhost:32379 --dir=try",
    ],
    args: { member },
    flags: {
      dir,
      days,
      "backup-to": manifestFlag(
        "backup-to",
        "url",
        "bucket for backups and the archive, as s3://BUCKET/PREFIX",
        undefined,
      ),
      "backup-recipients": manifestFlag(
        "backup-recipients",
        "keys",
        "public keys of age that encrypt backups and the archive, comma-separated",
        undefined,
      ),
      "audit-log-read-prefixes": manifestFlag(
        "audit-log-read-prefixes",
        "prefixes",
        "also record who reads the keys with these prefixes, comma-separated",
        undefined,
      ),
      "environment-file": manifestFlag(
        "environment-file",
        "path",
        "variables for the members' service, such as the bucket's endpoint and credentials",
        undefined,
      ),
    },
  },
  {
    id: "init:finish",
    summary: "Records in the members' files that the cluster has started",
    description:
      "Once these files are installed, members that have lost their data wait for the others or for " +
      "a restore, and never create an empty cluster.",
    usage: ["init finish"],
    examples: ["etcdx init finish"],
    args: {},
    flags: { dir },
  },
  {
    id: "init:add-member",
    summary: "Creates the files of a further member of a running cluster",
    description: "Also lists it in the files of all members and clients, and prints the steps.",
    usage: ["init add-member NAME=HOST"],
    examples: ["etcdx init add-member n4=10.0.0.4"],
    args: { member },
    flags: { dir, days },
  },
  {
    id: "init:remove-member",
    summary: "Removes a member from the files of the other members and of clients",
    description: "Keeps the member's directory, and prints the steps.",
    usage: ["init remove-member NAME"],
    examples: ["etcdx init remove-member n3"],
    args: { name: { name: "name", required: true, description: "name of the member" } },
    flags: { dir },
  },
  {
    id: "init:add-client",
    summary: "Creates a certificate and a client file for a user",
    description: "Prints the steps that create the user and its role.",
    usage: ["init add-client USER"],
    examples: ["etcdx init add-client app"],
    args: { user: { name: "user", required: true, description: "name of the user" } },
    flags: { dir, days },
  },
  {
    id: "init:renew",
    summary: "Renews certificates",
    description: "Keeps the keys by default, and prints the steps that install the certificates.",
    usage: ["init renew [DIRECTORY...] [--new-keys]"],
    examples: ["etcdx init renew", "etcdx init renew n1 admin clients/app --new-keys"],
    args: {
      directory: {
        name: "directory",
        description: "a member's name, admin, or clients/USER; by default all",
      },
    },
    flags: {
      dir,
      days,
      "new-keys": manifestFlag("new-keys", "", "also replace the private keys", undefined),
    },
  },
];
