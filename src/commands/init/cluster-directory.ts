// SPDX-License-Identifier: Apache-2.0
//
// The directory of `etcdx init`. ADR 37 has its invariants.

import { type KeyObject, randomBytes } from "node:crypto";
import { existsSync, readdirSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { errorText } from "../../base/error-text.ts";
import { readJsonObject, readTextFile } from "../../cli/json-file.ts";
import {
  type CertificateRequest,
  type Issuer,
  issueCertificate,
  keyText,
  newKey,
} from "../../platform/tls/certificates.ts";
import { type CaName, caFiles, newCa, openCa, readKey, validity } from "./authority.ts";
import { CLIENT_FILE, clientFileText, jsonText } from "./client-file.ts";
import { createDirectory, type Files, replaceFile } from "./files.ts";
import {
  CONFIG_FILE,
  INSTALL_SCRIPT,
  installScript,
  memberFiles,
  type Placement,
  withMembers,
} from "./member-files.ts";
import {
  checkMembers,
  checkName,
  clientUrl,
  isLocal,
  type Member,
  memberText,
  parseMember,
} from "./members.ts";
import { checkProtection, environmentText, type Protection } from "./protection.ts";

const STATE_FILE = "cluster.json";
/** For members that are added later. */
const ENVIRONMENT_COPY = ".environment";
const FORMAT = 1;
export const ADMIN = "admin";
const CLIENTS = "clients";

export interface Issue {
  readonly nowMs: number;
  /** The validity of new certificates. */
  readonly days: number;
}

type Settings = Pick<Placement, "protection" | "environment">;

/** The certificate `STEM.pem` with the key `STEM.key`. */
interface Credential extends Pick<CertificateRequest, "subject" | "usage" | "hosts"> {
  readonly stem: string;
  readonly ca: CaName;
}

/** A member or a client. */
export interface Holder {
  /** Relative to the cluster's directory. */
  readonly path: string;
  readonly member?: Member;
  readonly credentials: readonly Credential[];
}

function memberHolder(member: Member): Holder {
  const hosts = [member.host, ...member.aliases, "localhost", "127.0.0.1", "::1"];
  const shared = { subject: { CN: member.name }, hosts };
  const credentials: Credential[] = [
    { ...shared, stem: "peer", ca: "peer-ca", usage: ["serverAuth", "clientAuth"] },
    // Without clientAuth, a member's key cannot log in as the user with the member's name.
    { ...shared, stem: "server", ca: "client-ca", usage: ["serverAuth"] },
  ];
  return { path: member.name, member, credentials };
}

function clientHolder(user: string): Holder {
  const path = user === "root" ? ADMIN : `${CLIENTS}/${user}`;
  const subject = { CN: user };
  return {
    path,
    credentials: [{ stem: "client", ca: "client-ca", subject, usage: ["clientAuth"] }],
  };
}

export class ClusterDirectory {
  readonly path: string;
  readonly protection: Protection | undefined;
  readonly #id: string;
  readonly #environment: string | undefined;
  #members: readonly Member[];
  readonly #cas = new Map<CaName, Issuer>();

  private constructor(
    path: string,
    id: string,
    members: readonly Member[],
    { protection, environment }: Settings,
  ) {
    this.path = path;
    this.protection = protection;
    this.#environment = environment;
    this.#id = id;
    this.#members = members;
  }

  static async create(path: string, members: readonly Member[], issue: Issue, settings: Settings) {
    checkMembers(members);
    if (settings.environment !== undefined && members.some(isLocal))
      throw new Error(
        "--environment-file is for systemd: local members get the variables of your shell",
      );
    if (existsSync(path) && !statSync(path).isDirectory()) {
      throw new Error(`${path} is not a directory: set --dir to a new directory`);
    }
    if (existsSync(path) && readdirSync(path).length > 0) {
      const advice = existsSync(join(path, STATE_FILE))
        ? "change that cluster with etcdx init add-member, add-client or renew, or set --dir"
        : "set --dir to a new directory, or delete what an interrupted etcdx init has left";
      throw new Error(`${path} is not empty: ${advice}`);
    }
    const cluster = new ClusterDirectory(path, randomBytes(8).toString("hex"), members, settings);
    const ca = {};
    for (const name of ["peer-ca", "client-ca"] as const) {
      const issuer = await newCa(name, cluster.#id, issue.nowMs);
      cluster.#cas.set(name, issuer);
      Object.assign(ca, caFiles(name, issuer));
    }
    const directories: Record<string, Files> = { ca };
    for (const holder of [...members.map(memberHolder), clientHolder("root")]) {
      directories[holder.path] = await cluster.#filesOf(holder, "new", issue);
    }
    for (const [name, files] of Object.entries(directories))
      createDirectory(join(path, name), files);
    if (settings.environment !== undefined)
      replaceFile(join(path, ENVIRONMENT_COPY), settings.environment);
    replaceFile(join(path, ".gitignore"), "# This directory contains private keys.\n*\n");
    cluster.#saveMembers(members);
    return cluster;
  }

  static open(path: string): ClusterDirectory {
    const file = join(path, STATE_FILE);
    if (!existsSync(file)) {
      throw new Error(`${file} does not exist: set --dir to the directory that etcdx init created`);
    }
    const { format, id, members, protection } = readJsonObject(file);
    try {
      if (format !== FORMAT) throw new Error("unknown format: use the etcdx that wrote it");
      if (typeof id !== "string" || !/^[\da-f]+$/.test(id)) throw new Error("invalid id");
      if (!Array.isArray(members) || members.length === 0) throw new Error("no members");
      const parsed = members.map((word) => parseMember(String(word)));
      checkMembers(parsed);
      const variables = join(path, ENVIRONMENT_COPY);
      return new ClusterDirectory(path, id, parsed, {
        protection: protection === undefined ? undefined : checkProtection(Object(protection)),
        environment: existsSync(variables) ? environmentText(readTextFile(variables)) : undefined,
      });
    } catch (cause) {
      throw new Error(`${file}: ${errorText(cause)}`, { cause });
    }
  }

  get members(): readonly Member[] {
    return this.#members;
  }

  /** Repeating it with the same member completes an interrupted run. */
  async addMember(member: Member, issue: Issue): Promise<void> {
    const isListed = this.#members.some((each) => memberText(each) === memberText(member));
    const members = isListed ? this.#members : [...this.#members, member];
    checkMembers(members);
    if (members.length === 1) throw new Error(`${member.name} is the only member already`);
    const holder = memberHolder(member);
    if (!isListed) this.#requireAbsent(holder, "move it away, or choose another name");
    const updates = this.#updatesFor(members);
    this.#members = members;
    const directory = join(this.path, holder.path);
    const files = existsSync(directory)
      ? undefined
      : await this.#filesOf(holder, "existing", issue);
    this.#saveMembers(members);
    for (const [path, text] of updates) replaceFile(path, text);
    if (files !== undefined) createDirectory(directory, files);
  }

  /** The cluster has started, so no member's files may create it again. */
  finish(): void {
    for (const [path, text] of this.#updatesFor(this.#members)) replaceFile(path, text);
  }

  /** Keeps the member's directory. */
  removeMember(name: string): Member {
    const member = this.#members.find((each) => each.name === name);
    if (member === undefined) {
      const names = this.#members.map((each) => each.name).join(", ");
      throw new Error(`there is no member ${checkName(name)}; the members are ${names}`);
    }
    const members = this.#members.filter((each) => each !== member);
    if (members.length === 0) throw new Error(`${name} is the only member`);
    for (const [path, text] of this.#updatesFor(members)) replaceFile(path, text);
    this.#saveMembers(members);
    return member;
  }

  async addClient(user: string, issue: Issue): Promise<Holder> {
    const holder = clientHolder(checkName(user));
    this.#requireAbsent(holder, `for a new certificate, run etcdx init renew ${holder.path}`);
    createDirectory(join(this.path, holder.path), await this.#filesOf(holder, "existing", issue));
    return holder;
  }

  /** @param paths of members and clients; empty for all */
  async renew(paths: readonly string[], issue: Issue, hasNewKeys: boolean): Promise<Holder[]> {
    const all = this.#holders();
    const chosen = paths.map((path) => {
      const wanted = path.replaceAll("\\", "/").replace(/\/$/, "");
      const holder = all.find((each) => each.path === wanted);
      if (holder !== undefined) return holder;
      const known = all.map((each) => each.path).join(", ");
      throw new Error(`cannot renew ${JSON.stringify(path)}: choose from ${known}`);
    });
    const holders = paths.length === 0 ? all : [...new Set(chosen)];
    const writes: [path: string, text: string][] = [];
    for (const holder of holders) {
      const directory = join(this.path, holder.path);
      const oldKey = (stem: string): KeyObject | undefined =>
        hasNewKeys ? undefined : keptKey(join(directory, `${stem}.key`));
      const files = await this.#certificatesOf(holder, issue, oldKey);
      for (const [name, text] of Object.entries(files)) writes.push([join(directory, name), text]);
    }
    writes.push(...this.#scriptsOf(holders.flatMap(({ member }) => member ?? [])));
    for (const [path, text] of writes) replaceFile(path, text);
    return holders;
  }

  #holders(): Holder[] {
    const clients = join(this.path, CLIENTS);
    const users = ["root", ...(existsSync(clients) ? readdirSync(clients).sort() : [])];
    const present = users
      .filter((user) => !user.startsWith("."))
      .map(clientHolder)
      .filter(({ path }) => existsSync(join(this.path, path, CLIENT_FILE)));
    return [...this.#members.map(memberHolder), ...present];
  }

  #requireAbsent({ path }: Holder, advice: string): void {
    const directory = join(this.path, path);
    if (existsSync(directory)) throw new Error(`${directory} already exists: ${advice}`);
  }

  #saveMembers(members: readonly Member[]): void {
    const state = {
      format: FORMAT,
      id: this.#id,
      members: members.map(memberText),
      protection: this.protection,
    };
    replaceFile(join(this.path, STATE_FILE), jsonText(state));
    this.#members = members;
  }

  /** The new texts of all files that list the members. Only reads, so that an error changes nothing. */
  #updatesFor(members: readonly Member[]): [path: string, text: string][] {
    const endpoints = members.map(clientUrl);
    const configs = members
      .map(({ name }) => join(this.path, name, CONFIG_FILE))
      .filter((path) => existsSync(path))
      .map((path): [string, string] => [path, withMembers(readTextFile(path), members)]);
    const clients = this.#holders()
      .filter(({ member }) => member === undefined)
      .map(({ path }) => join(this.path, path, CLIENT_FILE))
      .map((path): [string, string] => [path, jsonText({ ...readJsonObject(path), endpoints })]);
    return [...configs, ...clients, ...this.#scriptsOf(members)];
  }

  /** An earlier release may have written the members' scripts. */
  #scriptsOf(members: readonly Member[]): [path: string, text: string][] {
    return members
      .map((member): [string, string] => [
        join(this.path, member.name, INSTALL_SCRIPT),
        installScript(member, this.#id),
      ])
      .filter(([path]) => existsSync(path));
  }

  async #filesOf(holder: Holder, state: "new" | "existing", issue: Issue): Promise<Files> {
    const certificates = await this.#certificatesOf(holder, issue, () => undefined);
    const [members, directory] = [this.#members, resolve(this.path, holder.path)];
    if (holder.member !== undefined) {
      const placement = {
        clusterId: this.#id,
        members,
        directory,
        state,
        protection: this.protection,
        environment: this.#environment,
      };
      return { ...certificates, ...memberFiles(holder.member, placement) };
    }
    const paths = { cacert: "client-ca.pem", cert: "client.pem", key: "client.key" };
    return { ...certificates, [CLIENT_FILE]: clientFileText(members.map(clientUrl), paths) };
  }

  async #certificatesOf(
    { credentials }: Holder,
    { nowMs, days }: Issue,
    oldKey: (stem: string) => KeyObject | undefined,
  ): Promise<Files> {
    const files: Record<string, string> = {};
    const period = validity(nowMs, days);
    for (const { stem, ca, ...request } of credentials) {
      const kept = oldKey(stem);
      const key = kept ?? newKey();
      const wanted = { clusterId: this.#id, nowMs, needed: period.notAfter };
      const issuer = this.#cas.get(ca) ?? (await openCa(join(this.path, "ca"), ca, wanted));
      this.#cas.set(ca, issuer);
      files[`${ca}.pem`] = issuer.certificate;
      if (kept === undefined) files[`${stem}.key`] = keyText(key);
      files[`${stem}.pem`] = await issueCertificate({ ...request, ...period, key, issuer });
    }
    return files;
  }
}

function keptKey(path: string): KeyObject {
  try {
    return readKey(path);
  } catch (cause) {
    throw new Error(`${errorText(cause)}; --new-keys replaces it`, { cause });
  }
}
