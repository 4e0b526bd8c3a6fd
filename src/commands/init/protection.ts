// SPDX-License-Identifier: Apache-2.0

import { BUCKET_URL_ADVICE, parseBucketUrl } from "../../base/bucket-url.ts";
import { ageKeyKind, recipientsProblem } from "../../platform/age-keys.ts";

/** The variables of the service, in each member's directory. */
export const ENVIRONMENT_FILE = "environment";

/** Where a cluster's backups go. Clusters that 0.2.0 has created have none, and no archive or audit log. */
export interface Protection {
  readonly backupTo?: string | undefined;
  /** Separated by commas. */
  readonly backupRecipients?: string | undefined;
  /** The key prefixes whose reads are audited, separated by commas. */
  readonly auditedPrefixes?: string | undefined;
}

/** @throws {Error} that quotes no value, since it may be a secret */
export function checkProtection({
  backupTo,
  backupRecipients,
  auditedPrefixes,
}: Protection): Protection {
  if (backupTo !== undefined && parseBucketUrl(String(backupTo)) === undefined)
    throw new Error(`--backup-to is not the URL of a bucket: ${BUCKET_URL_ADVICE}`);
  const keys = backupRecipients === undefined ? [] : String(backupRecipients).split(",");
  if (keys.some((key) => ageKeyKind(key.trim()) !== "public"))
    throw new Error(
      "--backup-recipients needs public keys of age; print one with age-keygen -y KEY_FILE",
    );
  const problem = recipientsProblem(keys.map((key) => key.trim()));
  if (problem !== undefined) throw new Error(problem);
  if (auditedPrefixes === "") throw new Error("--audit-log-read-prefixes is empty");
  return { backupTo, backupRecipients, auditedPrefixes };
}

/**
 * The variables in a form that both systemd and a shell read. systemd would skip a line with `export`, and log its value.
 * @throws {Error} that quotes no line
 */
export function environmentText(text: string): string {
  return environmentLines(text)
    .map((line) => line.replace(/^(\w+=)(.*)$/, (_, name, value) => name + quoted(unquoted(value))))
    .join("\n");
}

/** @throws {Error} that quotes no line */
export function environmentVariables(text: string): Map<string, string> {
  const pairs = environmentLines(text).map((line) => /^(\w+)=(.*)$/.exec(line) ?? []);
  return new Map(pairs.flatMap(([, name, value = ""]) => (name ? [[name, unquoted(value)]] : [])));
}

function environmentLines(text: string): string[] {
  const lines = text.split(/\r\n?|\n/).map((line) => line.replace(/^\s*(?:export\s+)?/, ""));
  const wrong = lines.findIndex((line) => !/^(?:$|#|[A-Za-z_]\w*=)/.test(line));
  if (wrong >= 0) throw new Error(`line ${wrong + 1} of --environment-file is not NAME=VALUE`);
  return lines;
}

/** A value as systemd reads it, which expands nothing, but without a comment after it. */
function unquoted(text: string): string {
  const [, single, double] =
    /^\s*(?:'([^']*)'|"((?:[^"\\]|\\.)*)")(?:\s+#.*|\s*)$/.exec(text) ?? [];
  const bare = text
    .replace(/\s+#.*$/, "")
    .trim()
    .replace(/\\(.)/g, "$1");
  return single ?? double?.replace(/\\(["\\$`])/g, "$1") ?? bare;
}

function quoted(value: string): string {
  if (/^[\w@%+=:,./-]*$/.test(value)) return value;
  return value.includes("'") ? `"${value.replace(/["\\$`]/g, "\\$&")}"` : `'${value}'`;
}

/** The lines of a member's configuration that follow its backup settings. */
export function protectionText(protection: Protection | undefined, auditLog: string): string {
  if (protection === undefined) return `# backup-command: aws s3 cp "$BACKUP" s3://my-backups/\n`;
  const option = (name: string, value: string | undefined, example: string): string =>
    value === undefined ? `# ${name}: ${example}` : `${name}: ${JSON.stringify(value)}`;
  return `# The archive adds the writes between backups, every 10 seconds.
archive: true
# Uploads backups and archive. The AWS_ variables are in /etc/etcdx/${ENVIRONMENT_FILE}.
${option("backup-to", protection.backupTo, "s3://my-backups/etcd")}
${option("backup-recipients", protection.backupRecipients, "age1...")}
# Records who changed what, in up to 1.1 GiB. It is not uploaded.
audit-log: ${auditLog}
# Also records who reads the keys with these prefixes.
${option("audit-log-read-prefixes", protection.auditedPrefixes, "/secrets/")}
`;
}
