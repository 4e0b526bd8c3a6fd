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
