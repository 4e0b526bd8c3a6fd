// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { checkConfig } from "./check-config.ts";

const RECIPIENT = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";

const withFile = (text: string) =>
  checkConfig(["--config-file=f"], {}, () => `backup-dir: b\n${text}`, { programName: "etcdx" });
const withVariables = (variables: Record<string, string>) =>
  checkConfig(["--backup-dir=b"], variables, () => "", { programName: "etcdx" });

const CLIENTS = "client-transport-security";

test.each([
  ["client-cert-auth: true", `${CLIENTS}.client-cert-auth`],
  ["peer-cert-allowed-cn: [member]", "peer-transport-security.allowed-cn"],
  [`${CLIENTS}: { client-crl-file: revoked }`, `${CLIENTS}.crl-file`],
  [`${CLIENTS}: { trusted-ca-fle: ca }`, `${CLIENTS}.trusted-ca-file`],
  [`${CLIENTS}: { ca-file: ca }`, `${CLIENTS}.trusted-ca-file`],
  ["crl-file: revoked", `${CLIENTS}.crl-file`],
  ["client-transport-securty: { client-cert-auth: true }", `${CLIENTS}.client-cert-auth`],
  ["peer-security: { trusted-ca-file: ca }", "peer-transport-security.trusted-ca-file"],
  ["peer-transport-security: { cert-allowed-cn: [a] }", "peer-transport-security.allowed-cn"],
  [`backup-recipient: ${RECIPIENT}`, "backup-recipients"],
])("the misplaced protection %s prevents a start", (text, key) => {
  expect(withFile(text).problems).toEqual([expect.stringContaining(`write it as ${key},`)]);
});

test.each([
  "client-cert-auth: false",
  "trusted-ca-file:",
  "enable-v2: true",
  `${CLIENTS}: { ca-file: ca, trusted-ca-file: ca }`,
  "peer-transport-security: { ca-file: ca, trusted-ca-file: ca }",
  "peer-transport-security: { peer-client-cert-auth: true, trusted-ca-file: ca }",
  `client-cert-auth: true\n${CLIENTS}: { trusted-ca-file: ca }`,
])("the unknown key of %j exposes nothing, and gets only a warning", (text) => {
  const { problems, warnings } = withFile(text);
  expect([problems, warnings.join()]).toEqual([[], expect.stringContaining("unknown keys")]);
});

test.each<[string[], Record<string, string>, string, number]>([
  [["--client-crl-file=revoked"], {}, "", 1],
  [[], { ETCD_PEER_CLIENT_CERT_AUTH: "true" }, "", 1],
  [["--client-crl-file=revoked"], {}, `${CLIENTS}: { crl-file: revoked }`, 0],
  [["--name=a", "--client-cert-auth=false", "--trusted-ca-file="], { ETCD_ARCHIVE: "" }, "", 0],
])("%j and %j beside the file %j are %i problems", (flags, variables, text, count) => {
  for (const programName of ["etcdx", "etcd"]) {
    const report = checkConfig(["--config-file=f", ...flags], variables, () => text, {
      programName,
    });
    expect(report.problems).toEqual(
      Array(count).fill(expect.stringContaining("move it to the file")),
    );
  }
});

test.each(["backup-to", "backup-recipients"])("a blank %s is rejected in every form", (name) => {
  const variable = `ETCD_${name.toUpperCase().replace("-", "_")}`;
  for (const { problems } of [
    withFile(`${name}:`),
    withFile(`${name}: ""`),
    withVariables({ [variable]: "" }),
  ])
    expect(problems).toEqual([expect.stringContaining(`--${name}`)]);
});

test.each(["archive:", "audit-log:", 'audit-log: ""', "backup-command:"])(
  "%s gets a warning",
  (text) => {
    const { problems, warnings } = withFile(text);
    expect([problems, warnings.join()]).toEqual([
      [],
      expect.stringContaining("their protection is off"),
    ]);
  },
);

test("the client section restricts common names, as in etcd", () => {
  const { config } = withFile(`${CLIENTS}: { allowed-cn: [app] }`);
  expect(config?.clientTls.allowedNames).toEqual(["app"]);
});

test("recipients may be a list, and a read prefix with a wildcard gets a warning", () => {
  const { config, warnings } = withFile(
    `backup-recipients: [${RECIPIENT}]\naudit-log: a\naudit-log-read-prefixes: /secrets/*`,
  );
  expect(config?.backups?.recipients).toEqual([RECIPIENT]);
  expect(warnings.join()).toContain("takes * literally");
});

test("credentials in the URL of a bucket are rejected, and not shown", () => {
  const report = withVariables({ ETCD_BACKUP_TO: "s3://id:hidden/secret@bucket/etcd" });
  expect(report.problems).toEqual([expect.stringContaining("is not the URL of a bucket")]);
  expect(JSON.stringify(report)).not.toContain("hidden");
});

test("the report does not show the backup command, which often has credentials", () => {
  const { rows } = withVariables({ ETCD_BACKUP_COMMAND: "TOKEN=hidden upload" });
  expect(rows.find(({ name }) => name === "backup-command")?.value).toBe("(not shown)");
});

const HTTPS = "https://127.0.0.1:1";
const TLS_FILE = `listen-client-urls: ${HTTPS}\n${CLIENTS}:\n  cert-file: c\n  key-file: k\n`;
const TLS_VARIABLES = {
  ...{ ETCD_LISTEN_CLIENT_URLS: HTTPS, ETCD_ADVERTISE_CLIENT_URLS: HTTPS },
  ...{ ETCD_CERT_FILE: "c", ETCD_KEY_FILE: "k" },
};
const problemsWith = (text: string) => (text === "" ? [] : [expect.stringContaining(text)]);

test.each([
  [`${CLIENTS}: { client-cert-auth: true }\n${TLS_FILE}`, "merge the sections"],
  [`${CLIENTS}: { client-cert-auth: true }\n${TLS_FILE}  trusted-ca-file: ca`, ""],
  [`${CLIENTS}: { client-cert-auth: false, cert-file: old }\n${TLS_FILE}`, ""],
  [`${TLS_FILE}  client-cert-auth: true\n  trusted-ca-file: ""`, "any public CA"],
  [`${TLS_FILE}  client-cert-auth: true\n  trusted-ca-file:`, "any public CA"],
  [`${TLS_FILE}  client-cert-auth: true`, ""],
  [`${TLS_FILE}  trusted-ca-file:`, "would need no certificate"],
  [`${TLS_FILE}  client-cert-auth: false\n  trusted-ca-file:`, ""],
  [`${CLIENTS}: { client-cert-auth: true, trusted-ca-file: ca }`, ""],
  [
    `listen-client-urls: http://0.0.0.0:1\nadvertise-client-urls: http://a:1\n${CLIENTS}: { client-cert-auth: true, trusted-ca-file: ca }`,
    "use https in listen-client-urls",
  ],
  ["peer-transport-security: { client-cert-auth: true }", ""],
  [
    "listen-peer-urls: http://0.0.0.0:1\npeer-transport-security: { client-cert-auth: true }",
    "use https in listen-peer-urls",
  ],
  [
    `listen-peer-urls: ${HTTPS}\npeer-transport-security: { cert-file: c, key-file: k, peer-client-cert-auth: false, trusted-ca-file: "" }`,
    "or set peer-transport-security.client-cert-auth to false",
  ],
  ["ETCD_PEER_CLIENT_CERT_AUTH: true", "write it as peer-transport-security.client-cert-auth,"],
  ["client-cert-auth: 'false'", ""],
])("the file %j has the problem %j", (text, problem) => {
  expect(withFile(text).problems).toEqual(problemsWith(problem));
});

test.each<[Record<string, string>, string]>([
  [{ ETCD_TRUSTED_CA_FILE: "" }, "--trusted-ca-file is blank"],
  [{ ETCD_CLIENT_CERT_AUTH: "" }, ""],
  [{ ETCD_CLIENT_CERT_AUTH: "", ETCD_TRUSTED_CA_FILE: "" }, "--trusted-ca-file is blank"],
  [{ ETCD_TRUSTED_CA_FILE: "", ETCD_CLIENT_CERT_AUTH: "true" }, "any public CA"],
  [
    { ETCD_TRUSTED_CA_FILE: "", ETCD_CLIENT_CERT_AUTH: "true", ETCD_CLIENT_CERT_ALLOWED_CN: "a" },
    "",
  ],
  [{ ETCD_TRUSTED_CA_FILE: "", ETCD_CLIENT_CERT_AUTH: "false" }, ""],
  [{ ETCD_TRUSTED_CA_FILE: "ca", ETCD_CLIENT_CERT_AUTH: "", ETCD_CLIENT_CRL_FILE: "" }, ""],
  [{ ETCD_PEER_TRUSTED_CA_FILE: "", ETCD_PEER_TRUSTED_CA: "ca" }, ""],
  [{ ETCD_TRUSTED_CA: "ca" }, "write it as ETCD_TRUSTED_CA_FILE,"],
  [{ ETCD_TRUSTED_CA: "ca", ETCD_TRUSTED_CA_FILE: "ca" }, ""],
  [{ ETCD_CLIENT_CERT_AUHT: "true" }, "write it as ETCD_CLIENT_CERT_AUTH,"],
  [{ ETCD_CLIENT_CERT_AUHT: "false" }, ""],
  [{ ETCD_BACKUP_RECIPIENT: RECIPIENT }, "write it as ETCD_BACKUP_RECIPIENTS,"],
  [{ ETCD_CLIENT_CA_FILE: "a", ETCD_CLIENT_CRT_FILE: "b", ETCD_CLIENT_CERT_PATH: "c" }, ""],
  [{ ETCD_BACKUP_S3: "a", ETCD_BACKUP_TZ: "UTC", ETCD_BACKUP_PORT: "tcp://10.0.0.1:80" }, ""],
])("with TLS, the variables %j have the problem %j", (variables, problem) => {
  expect(withVariables({ ...TLS_VARIABLES, ...variables }).problems).toEqual(problemsWith(problem));
});

test("without TLS, blank variables are harmless", () => {
  const variables = { ETCD_TRUSTED_CA_FILE: "", ETCD_CLIENT_CERT_AUTH: "", ETCD_CERT_FILE: "" };
  expect(withVariables(variables).problems).toEqual([]);
});

test("beside a file, ETCD_BACKUP_DIR is taken for a script's unless it has company", () => {
  const check = (variables: Record<string, string>, ...flags: string[]) =>
    checkConfig(["--config-file=f", ...flags], variables, () => "", { programName: "etcd" });
  const { problems, warnings } = check({ ETCD_BACKUP_DIR: "b" });
  expect([problems, warnings.join()]).toEqual([[], expect.stringContaining("saves no backups")]);
  const refusal = problemsWith("move it to the file as backup-dir");
  expect(check({ ETCD_BACKUP_DIR: "b", ETCD_BACKUP_INTERVAL: "1h" }).problems).toEqual(refusal);
  expect(check({}, "--backup-dir=b").problems).toEqual(refusal);
});
