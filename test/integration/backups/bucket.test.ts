// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery

import { randomBytes } from "node:crypto";
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { branchPointRecordName } from "../../../src/member/index.ts";
import {
  archiveSegmentName,
  backupNameWith,
  objectRecordName,
} from "../../../src/recovery/files/index.ts";
import { prepareVolume } from "../../../src/statefulset/prepare.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import {
  ACCESS_KEY,
  type BucketFault,
  findRclone,
  NO_RCLONE,
  S3Server,
  SECRET_KEY,
} from "../../support/harness/s3-server.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import { runOther } from "../commands/run-ctl.ts";
import { archivedMember, connected, PATIENCE } from "./archived-member.ts";

const URL = "s3://bucket/my cluster";
const ETCDX = [process.execPath, join(import.meta.dirname, "../../../bin/etcdx")];
const TO_BUCKET = `--backup-to=${URL}`;

/** Of the current test's server. */
let environment: Record<string, string> = {};

/** A process of its own, since the SDK reads its endpoint once. */
const etcdx = (...words: readonly string[]) =>
  runOther(ETCDX, words, {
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

/** As the chart's init container restores the first pod. */
async function restoredByChart(...words: readonly string[]) {
  const dataDir = join(tempDir(), "data");
  const state: { created?: string } = {};
  const release = {
    settings: async () => state,
    volumes: async () => 1,
    write: async (_record: unknown, data: object) => Object.assign(state, data),
  };
  await prepareVolume({
    release: release as never,
    ordinal: 0,
    name: "default",
    peerUrl: "http://localhost:2380",
    dataDir,
    backupDir: "",
    bucket: URL,
    snapshot: "",
    passwordFile: "",
    restoreCommand: [...ETCDX, "util", "snapshot", "restore", ...words],
    log: () => {},
  });
  return (await connected(`--data-dir=${dataDir}`)).values("k");
}

describe.runIf(orLeftOut(findRclone() !== undefined, NO_RCLONE))("a bucket", () => {
  test("etcdx restore reads it with the service's variables, and notices what it lacks", async () => {
    const { uploaded } = await bucket();
    const [key, parent] = [await generateX25519Identity(), tempDir()];
    const recipients = `--backup-recipients=${await identityToRecipient(key)}`;
    const { etcd, dataDir, directory, archiving, stop } = await archivedMember(
      TO_BUCKET,
      recipients,
    );
    await uploaded(await etcd.put("k", "uploaded"));
    await stop();
    const offline = await connected(`--data-dir=${dataDir}`, ...archiving, recipients);
    await offline.etcd.put("k", "local");
    await offline.stop();
    const config = { "data-dir": dataDir, "backup-dir": directory, "backup-to": URL };
    const variables = Object.entries(environment).map(([name, value]) => `${name}=${value}\n`);
    writeFileSync(join(parent, "etcdx.yml"), JSON.stringify(config));
    writeFileSync(join(parent, "variables"), variables.join(""));
    const words = [
      ...["restore", `--config-file=${parent}/etcdx.yml`, `--environment-file=${parent}/variables`],
      ...["--identity=-", "--yes"],
    ];
    const refused = await runOther(ETCDX, words, { stdin: key });
    expect(refused.stderr).toContain("reaches revision 3, but the bucket only 2");
    const { code, stderr } = await runOther(ETCDX, [...words, `--from=${URL}`], { stdin: key });
    expect(code, stderr).toBe(0);
    expect(await (await connected(`--data-dir=${dataDir}`)).values("k")).toBe("k=uploaded");
  });

  test("--backup-to: encrypted files are uploaded up to the stop, and restore, list and undo read them", {
    tags: ["thorough"],
  }, async () => {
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
    expect(await restored(...from)).toBe("k=last");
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
      const flags = [TO_BUCKET, "--bootstrap-despite-backups"];
      const { etcd, clientUrl, lines, archived } = await archivedMember(...flags);
      await archived(await etcd.put("k", "during"));
      await vi.waitFor(
        async () => expect(await readMetric(clientUrl, "etcdx_archive_failing")).toBe(1),
        PATIENCE,
      );
      s3.heal();
      await uploaded(2);
      await vi.waitFor(
        async () => expect(await readMetric(clientUrl, "etcdx_archive_failing")).toBe(0),
        PATIENCE,
      );
      expect(await restored("--from", URL, "--to=latest")).toBe("k=during");
      expect(JSON.stringify(lines)).not.toMatch(new RegExp(`${ACCESS_KEY}|${SECRET_KEY}`));
    },
  );

  test("keeps a member that has lost its volume from creating an empty cluster", async () => {
    const { s3, uploaded } = await bucket();
    const first = await archivedMember(TO_BUCKET);
    await uploaded(await first.etcd.put("k", "v"));
    await first.stop();
    s3.fault = () => "deny";
    const [dataDir, args] = [tempDir(), [`--backup-dir=${tempDir()}`, TO_BUCKET]];
    const empty = await ServerProcess.begin(etcdxCommand(), { dataDir, args });
    onTestFinished(() => empty.dispose());
    await empty.logged("failed to look for backups in --backup-to");
    s3.heal();
    await empty.logged("has backups of an earlier cluster");
    expect(existsSync(join(dataDir, "member/wal"))).toBe(false);
  });

  test("keeps --backup-keep backups with their segments, and goes on if it forbids deleting", async () => {
    const { s3, backups, uploaded } = await bucket();
    const foreign = ["etcd-2020-01-01T000000Z-ff.1.1-2-4-1.db", "notes"];
    mkdirSync(s3.pathOf(URL));
    for (const name of foreign) writeFileSync(s3.pathOf(`${URL}/${name}`), "kept");
    s3.fault = ({ method }) => (method === "DELETE" ? "deny" : undefined);
    const { etcd, lines, clientUrl } = await archivedMember(
      TO_BUCKET,
      "--bootstrap-despite-backups",
      "--backup-interval=1s",
      "--backup-keep=2",
    );
    await uploaded(await etcd.put("k", "2"));
    await uploaded(await etcd.put("k", "3"));
    await vi.waitFor(() => expect(backups().length).toBeGreaterThan(4), PATIENCE);
    expect(lines.map(({ message }) => message).join()).toContain("the bucket forbids deleting");
    expect(await readMetric(clientUrl, "etcdx_backup_failures_total")).toBe(0);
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
    const rolledBack = [`--data-dir=${join(copy, basename(dataDir))}`, ...archiving, TO_BUCKET];
    await expect(connected(...rolledBack)).rejects.toThrow("that directory is an older copy");
    const third = await connected(...rolledBack, "--bootstrap-despite-backups");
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
    const next = [...stderr.matchAll(/--timeline (\S+)/g)][1]?.[1];
    expect(await restored(...to, `--timeline=${next}`), s3.keys(URL).join("\n")).toBe("k=current");
  });

  test("that rejects the read of a segment fails only the restores that need it", async () => {
    const { s3, backups, uploaded } = await bucket();
    const segments = () =>
      s3
        .keys(URL)
        .filter((key) => key.endsWith(".seg"))
        .map((key) => basename(key));
    const first = await archivedMember(TO_BUCKET);
    await uploaded(await first.etcd.put("k", "old"));
    await first.stop();
    const old = segments();
    // With an empty directory, the member writes a segment that overlaps an earlier one.
    const second = await archivedMember(`--data-dir=${first.dataDir}`, TO_BUCKET);
    await vi.waitFor(() => expect(backups()).toHaveLength(2), PATIENCE);
    await uploaded(await second.etcd.put("k", "last"));
    await second.stop();
    const fail = (names: readonly string[], fault: BucketFault): void => {
      s3.fault = ({ url = "" }) => (names.some((name) => url.includes(name)) ? fault : undefined);
    };
    const failure = () =>
      etcdx("util", "snapshot", "restore", "--from", URL, "--to=latest", "--data-dir", tempDir());

    fail(old, "deny");
    expect(await restored("--from", URL, "--to=latest")).toBe("k=last");
    fail(old, "throttle");
    expect(await failure()).toMatchObject({ code: 1, stderr: expect.stringContaining("SlowDown") });
    fail(segments(), "deny");
    expect(await failure()).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/Error: cannot read .*AccessDenied/),
    });
  });

  const slow = test.runIf(orLeftOut(isThorough, "THOROUGH=1 restores a recovered cluster"));
  slow(
    "after a recovery, latest is refused and reported until the new timeline has carried on",
    async () => {
      const { s3, backups, uploaded } = await bucket();
      const old = await archivedMember(TO_BUCKET);
      await uploaded(await old.etcd.put("k", "uploaded"));
      await old.stop();
      const unarchived = await connected(`--data-dir=${old.dataDir}`);
      await unarchived.etcd.put("k", "recovered");
      await unarchived.stop();
      const timeline = readFileSync(join(old.dataDir, "member/history"), "utf8").trim();
      const dataDir = join(tempDir(), "recovered");
      expect((await etcdx("util", "recover", old.dataDir, "--data-dir", dataDir)).code).toBe(0);
      const flags = [`--data-dir=${dataDir}`, ...old.archiving, TO_BUCKET, "--backup-keep=2"];
      const reports = (clientUrl: string, value: number) =>
        vi.waitFor(
          async () =>
            expect(await readMetric(clientUrl, "etcdx_backup_timeline_ambiguous")).toBe(value),
          PATIENCE,
        );

      const first = await connected(...flags);
      await reports(first.clientUrl, 1);
      await vi.waitFor(() => expect(backups()).toHaveLength(2), PATIENCE);
      const doctor = await etcdx("doctor", `--endpoints=${first.clientUrl}`);
      expect(doctor.stdout).toContain("has backups of another timeline");
      await first.stop();
      const trial = ["util", "snapshot", "restore", "--from", URL, "--to=latest", "--data-dir"];
      expect((await etcdx(...trial, join(tempDir(), "refused"))).stderr).toMatch(
        /has 2 timelines.*Repeat the command with --timeline .* That is \w+\.2\./s,
      );
      const prune = (...words: readonly string[]) => etcdx("util", "snapshot", "prune", ...words);
      expect((await prune(URL, "--timeline", timeline, "--retention=0s")).stderr).toContain(
        "is kept until",
      );

      // The metric changes only when no backup waits for its upload, so the interval must leave time for that.
      const second = await connected(...flags, "--backup-interval=5s");
      const restores = async () => (await etcdx(...trial, join(tempDir(), "trial"))).code;
      // This takes three intervals as the backups' times show them. Load stretches those, and each attempt adds load.
      const carryingOn = { timeout: 180_000, interval: 1000 };
      await vi.waitFor(async () => expect(await restores()).toBe(0), carryingOn);
      await reports(second.clientUrl, 0);
      await second.stop();
      expect(await restoredByChart("--from", URL, "--to=latest")).toBe("k=recovered");

      s3.fault = ({ url = "" }) => (url.includes("/timeline-") ? "deny" : undefined);
      expect(await etcdx(...trial, join(tempDir(), "unread"))).toMatchObject({
        code: 0,
        stderr: expect.stringContaining("Warning: ignored a timeline's record: cannot read"),
      });
    },
  );

  test("snapshot prune deletes a timeline after its retention period, and nothing else", async () => {
    const { s3 } = await bucket();
    const filesOf = (timeline: string, hoursAgo: number): string[] => {
      const unixMs = Date.now() - hoursAgo * 3_600_000;
      const backup = backupNameWith({ timeline, term: 2, index: 9, revision: 5 }, unixMs);
      const ids = { memberId: 1n, fingerprint: 7 };
      const range = { firstIndex: 1, lastIndex: 9, revision: 5 };
      return [
        backup,
        `archive/${archiveSegmentName({ timeline, unixMs, ...ids, ...range })}`,
        `.records/${objectRecordName({ backup, ...ids, bytes: 0 })}`,
        `.records/${branchPointRecordName(timeline)}`,
      ];
    };
    const [expired, recent, last] = [
      filesOf("a.1.1", 50),
      filesOf("a.1.11", 40),
      filesOf("a.2.1", 30),
    ];
    const directory = tempDir();
    for (const [location, root] of [
      [URL, s3.pathOf(URL)],
      [directory, directory],
    ] as const) {
      for (const folder of ["archive", ".records"])
        mkdirSync(join(root, folder), { recursive: true });
      const all = [...expired, ...recent, ...last];
      for (const name of all) writeFileSync(join(root, name), "");
      const left = () => all.filter((name) => existsSync(join(root, name)));
      const prune = (...words: readonly string[]) =>
        etcdx("util", "snapshot", "prune", location, "--timeline", ...words);
      expect((await prune("a.2.1", "--retention=0s")).stderr).toContain(
        "no other timeline has a later",
      );
      expect((await prune("a.1.11")).stderr).toContain("is kept until");
      expect((await prune("a.1.1", "--dry-run")).stdout).toContain(expired[0]);
      expect(left()).toEqual(all);
      expect((await prune("a.1.1")).stdout).toBe("Deleted 4 files of timeline a.1.1\n");
      expect(left()).toEqual([...recent, ...last]);
      await prune("a.1.11", "--retention=24h");
      expect(left()).toEqual(last);
    }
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
