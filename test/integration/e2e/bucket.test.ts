// SPDX-License-Identifier: Apache-2.0

import { randomBytes } from "node:crypto";
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { orLeftOut } from "../../support/harness/left-out.ts";
import {
  ACCESS_KEY,
  findRclone,
  NO_RCLONE,
  S3Server,
  SECRET_KEY,
} from "../../support/harness/s3-server.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runOther } from "../golden/run-ctl.ts";
import { archivedMember, connected, PATIENCE } from "./archived-member.ts";

const URL = "s3://bucket/my cluster";
const TO_BUCKET = `--backup-to=${URL}`;

/** Of the current test's server. */
let environment: Record<string, string> = {};

/** A process of its own, since the SDK reads its endpoint once. */
const etcdx = (...words: readonly string[]) =>
  runOther([process.execPath, join(import.meta.dirname, "../../../bin/etcdx")], words, {
    environment,
  });

async function bucket() {
  const s3 = await S3Server.start(tempDir());
  environment = s3.environment;
  for (const [name, value] of Object.entries(environment)) vi.stubEnv(name, value);
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await s3[Symbol.asyncDispose]();
  });
  const backups = () => s3.keys(URL).filter((key) => key.includes(".db"));
  const uploaded = (revision: number) =>
    vi.waitFor(() => {
      expect(s3.keys(URL).join(" ")).toMatch(new RegExp(`-${revision}-\\w+\\.seg`));
      expect(backups()).not.toEqual([]);
    }, PATIENCE);
  return { s3, backups, uploaded };
}

async function restored(...words: readonly string[]) {
  const dataDir = join(tempDir(), "restored");
  const { code, stderr } = await etcdx(
    "util",
    "snapshot",
    "restore",
    ...words,
    "--data-dir",
    dataDir,
  );
  expect(code, stderr).toBe(0);
  return (await connected(`--data-dir=${dataDir}`)).values("k");
}

const metricOf = async (clientUrl: string, name: string) =>
  new RegExp(`^${name} (.*)$`, "m").exec(await (await fetch(`${clientUrl}/metrics`)).text())?.[1];

describe.runIf(orLeftOut(findRclone() !== undefined, NO_RCLONE))("a bucket", () => {
  test("--backup-to: encrypted files are uploaded up to the stop, and restore, list and undo read them", async () => {
    const { s3, uploaded } = await bucket();
    const [key, identity] = [await generateX25519Identity(), join(tempDir(), "key")];
    writeFileSync(identity, key);
    const member = await archivedMember(
      TO_BUCKET,
      `--backup-recipients=${await identityToRecipient(key)}`,
    );
    const from = ["--from", URL, "--identity", identity];
    await member.etcd.put("k", "top secret");
    await member.ctl("del", "k");
    await member.ctl("compaction", "3");
    await uploaded(3);
    const undone = await etcdx(
      "ctl",
      `--endpoints=${member.clientUrl}`,
      "undo",
      "--prefix",
      "k",
      "--to=2",
      "--yes",
      ...from,
    );
    expect(await member.values("k"), undone.stderr).toBe("k=top secret");
    await member.etcd.put("k", "last");
    await member.stop();
    for (const name of s3.keys(URL))
      expect(readFileSync(s3.pathOf(`${URL}/${name}`), "latin1")).toMatch(/^age-encryption/);
    // The listing needs a second page for the segments.
    for (let at = 0; at < 1000; at++) writeFileSync(s3.pathOf(`${URL}/archive/a${at}`), "");
    const listed = JSON.parse((await etcdx("util", "snapshot", "list", URL, "-w", "json")).stdout);
    expect(listed).toMatchObject([{ state: "ok", recoverableTo: { revision: 5 } }]);
    expect(s3.requests.join()).toContain("continuation-token");
    expect(await restored(...from, "--to=latest")).toBe("k=last");
    expect(await restored(...from)).toBe("");
    const { clientUrl, etcd } = await connected();
    await etcd.put("new", "v");
    const diff = await etcdx("ctl", `--endpoints=${clientUrl}`, "diff", ...from);
    expect(diff.stdout, diff.stderr).toContain("+ new\n");
  });

  test.each(["hang", "throttle"] as const)(
    "that fails by %s delays no write, raises the alert, and catches up",
    async (fault) => {
      const { s3, uploaded } = await bucket();
      s3.fault = () => fault;
      const { etcd, clientUrl, lines, archived } = await archivedMember(TO_BUCKET);
      await archived(await etcd.put("k", "during"));
      await vi.waitFor(
        async () => expect(await metricOf(clientUrl, "etcdx_archive_failing")).toBe("1"),
        PATIENCE,
      );
      s3.heal();
      await uploaded(2);
      await vi.waitFor(
        async () => expect(await metricOf(clientUrl, "etcdx_archive_failing")).toBe("0"),
        PATIENCE,
      );
      expect(await restored("--from", URL, "--to=latest")).toBe("k=during");
      expect(JSON.stringify(lines)).not.toMatch(new RegExp(`${ACCESS_KEY}|${SECRET_KEY}`));
    },
  );

  test("keeps --backup-keep backups with their segments, and goes on if it forbids deleting", async () => {
    const { s3, backups, uploaded } = await bucket();
    const foreign = ["etcd-2020-01-01T000000Z-ff.1.1-2-4-1.db", "notes"];
    mkdirSync(s3.pathOf(URL));
    for (const name of foreign) writeFileSync(s3.pathOf(`${URL}/${name}`), "kept");
    s3.fault = ({ method }) => (method === "DELETE" ? "deny" : undefined);
    const { etcd, lines, clientUrl } = await archivedMember(
      TO_BUCKET,
      "--backup-interval=1s",
      "--backup-keep=2",
    );
    await uploaded(await etcd.put("k", "2"));
    await uploaded(await etcd.put("k", "3"));
    await vi.waitFor(() => expect(backups().length).toBeGreaterThan(4), PATIENCE);
    expect(lines.map(({ message }) => message).join()).toContain("the bucket forbids deleting");
    expect(await metricOf(clientUrl, "etcdx_backup_failures_total")).toBe("0");
    s3.heal();
    await vi.waitFor(() => {
      expect(backups()).toHaveLength(3);
      expect(s3.keys(URL).join(" ")).not.toMatch(/-2-\w+\.seg/);
    }, PATIENCE);
    expect(s3.keys(URL)).toEqual(expect.arrayContaining(foreign));
  });

  test("gets the existing files when it is added, a large one in parts that survive failures", async () => {
    const { s3, backups, uploaded } = await bucket();
    const first = await connected();
    for (let at = 0; at < 9; at++) await first.etcd.put(`large${at}`, randomBytes(1 << 20));
    await first.stop();
    const dataDir = `--data-dir=${first.dataDir}`;
    const second = await archivedMember(dataDir);
    const revision = await second.etcd.put("k", "before");
    await second.stop();
    let isFirstAttempt = true;
    s3.fault = ({ method, url = "" }) => {
      if (method === "DELETE") isFirstAttempt = false;
      return isFirstAttempt && url.includes("partNumber=2") ? "deny" : undefined;
    };
    const { clientUrl } = await connected(
      dataDir,
      ...second.archiving,
      TO_BUCKET,
      "--backup-interval=20s",
    );
    await uploaded(revision);
    expect(s3.requests.join("\n")).toMatch(/^DELETE .*uploadId=/m);
    expect(await restored("--from", URL, "--to=latest")).toBe("k=before");
    const diff = await etcdx(
      "ctl",
      `--endpoints=${clientUrl}`,
      "diff",
      "--from",
      URL,
      `--at=${/etcd-(.*?Z)/.exec(backups()[0] ?? "")?.[1]}`,
    );
    expect(diff.stdout, diff.stderr).toContain("+ k\n");
  });

  test("shows a rollback of the whole machine, which then starts a timeline", async () => {
    const { s3, backups, uploaded } = await bucket();
    const { directory, dataDir, archiving, etcd, stop } = await archivedMember(TO_BUCKET);
    await uploaded(await etcd.put("k", "common"));
    await stop();
    const copy = tempDir();
    for (const path of [dataDir, directory])
      cpSync(path, join(copy, basename(path)), { recursive: true });
    const second = await connected(`--data-dir=${dataDir}`, ...archiving, TO_BUCKET);
    for (const value of ["abandoned 1", "abandoned 2"])
      await uploaded(await second.etcd.put("k", value));
    await second.stop();
    rmSync(directory, { recursive: true });
    cpSync(join(copy, basename(directory)), directory, { recursive: true });
    const third = await connected(
      `--data-dir=${join(copy, basename(dataDir))}`,
      ...archiving,
      TO_BUCKET,
    );
    await vi.waitFor(() => expect(backups()).toHaveLength(2), PATIENCE);
    await third.etcd.put("k", "current");
    await third.stop();
    const to = ["--from", URL, "--to=latest"];
    const { stderr } = await etcdx(
      "util",
      "snapshot",
      "restore",
      ...to,
      "--data-dir",
      join(copy, "no"),
    );
    const next = [...stderr.matchAll(/--history (\S+)/g)][1]?.[1];
    expect(await restored(...to, `--history=${next}`), s3.keys(URL).join("\n")).toBe("k=current");
  });

  test("restores what a backup command has uploaded, and reports a wrong key without it", async () => {
    const { s3 } = await bucket();
    const { etcd, directory, stop } = await archivedMember();
    await etcd.put("k", "v");
    await stop();
    for (const name of globSync(["*.db", "archive/*.seg"], { cwd: directory }))
      cpSync(join(directory, name), s3.pathOf(`${URL}/${basename(name)}`));
    expect(await restored("--from", URL, "--to=latest")).toBe("k=v");
    s3.fault = () => "deny";
    const { code, stderr } = await etcdx("util", "snapshot", "list", URL);
    expect([code, stderr]).toEqual([1, expect.stringContaining(`cannot list ${URL}`)]);
    expect(stderr).toContain("AccessDenied (HTTP 403): AWS4-HMAC-SHA256 Credential=***/");
  });
});
