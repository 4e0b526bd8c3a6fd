// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { checkConfig } from "./check-config.ts";

const RECIPIENT = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";

const withFile = (text: string) =>
  checkConfig(["--config-file=f"], {}, () => `backup-dir: b\n${text}`, { programName: "etcdx" });
const withVariables = (variables: Record<string, string>) =>
  checkConfig(["--backup-dir=b"], variables, () => "", { programName: "etcdx" });

test("blank recipients get a warning, and are told apart from none", () => {
  for (const { config, warnings } of [
    withFile("backup-recipients:"),
    withVariables({ ETCD_BACKUP_RECIPIENTS: "" }),
  ]) {
    expect(config?.backups?.hasBlankRecipients).toBe(true);
    expect(warnings.join()).toContain("are blank");
  }
  expect(withFile("").config?.backups?.hasBlankRecipients).toBeUndefined();
});

test.each(["backup-to"])("a blank %s is rejected in every form", (name) => {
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
