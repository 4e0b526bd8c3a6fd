// SPDX-License-Identifier: Apache-2.0

import { writeFile } from "node:fs/promises";
import { binaryString } from "../base/binary-string.ts";
import { FOLDER_LEVELS, folderLength } from "../base/folder-sizes.ts";
import type { KeyRange } from "../base/key-range.ts";
import { prefixRange } from "../base/key-range.ts";
import { LargestSums } from "../base/largest-sums.ts";
import { escapeForTerminal } from "../base/terminal-text.ts";
import { type Call, command } from "../cli/command.ts";
import { openSession, type Session } from "../cli/connect.ts";
import { inContext } from "../cli/contexts/suggested-commands.ts";
import { dataTextOf, pollingFlags } from "../cli/ctl/polling.ts";
import { badArguments, CommandFailure } from "../cli/failures/exit-code.ts";
import { boolFlag, textFlag } from "../cli/flags/flag.ts";
import { rejectDash } from "../cli/flags/ignored-input.ts";
import { CtlGroup } from "../cli/help/command-groups.ts";
import { withKeys } from "../cli/keys/open-keys.ts";
import { failureText } from "../client/failure-text.ts";
import type { Facts, Status } from "../doctor/index.ts";
import type { KeySource } from "../recovery/history/key-source.ts";

const SHOWN = 5;
/** Beyond this many folders, the smaller half is forgotten. */
const COUNTED_MAX = 100_000;

/** The exit codes of a Nagios plugin. */
const EXIT_CODES: Readonly<Record<Status, number>> = { ok: 0, warning: 1, critical: 2, unknown: 3 };

export const doctor = command({
  words: ["doctor"],
  group: CtlGroup.maintenance,
  isOwn: true,
  isTopic: true,
  insteadOfArgument: "--endpoints names members",
  summary: "Says what is wrong with a cluster, and what to do",
  description:
    "Says what is wrong with a cluster, and what to do.\n" +
    "Each finding has its evidence and a next step. The command changes no data, works with etcd\n" +
    "and etcdx, and needs no quorum.\n\n" +
    "Exit codes: 0 no problem, 1 warning, 2 critical, 3 a check could not run.",
  examples: [
    "doctor --endpoints=10.0.0.1:2379",
    "doctor --bundle facts.json --html report.html",
    "doctor --from facts.json -w json",
    "doctor --from /var/lib/etcdx-backup/backups",
  ],
  synopsis: "doctor [options]",
  usageExitCode: EXIT_CODES.unknown,
  flags: {
    bundle: textFlag("save the collected facts in this file"),
    from: textFlag(
      "also check whether this backup directory or s3:// URL protects the cluster; or diagnose this file of --bundle, without a cluster",
    ),
    html: textFlag("save the report as one web page in this file"),
    ...pollingFlags,
    scan: boolFlag(
      "also read all keys: find the largest prefixes, and compare the members' hashes",
    ),
  },
  run,
});

async function run(call: Call): Promise<number> {
  for (const name of ["bundle", "html"]) rejectDash(call.values.text(name), `--${name}`);
  const { values, terminal } = call;
  const [from, scans] = [values.text("from"), values.bool("scan")];
  const tools = await import("../doctor/index.ts");
  for (const flag of ["bundle", "html"] as const)
    if (values.text(flag) !== "") await orUnknown(tools.rejectOtherFile(flag, values.text(flag)));
  const isBundle = from !== "" && !tools.isBackupLocation(from);
  if (isBundle && scans) throw badArguments("--scan needs a cluster, so it excludes --from");
  const session = await orUnknown(openSession(call, { ignoresCurrentContext: isBundle }));
  const dataText = await dataTextOf(session.format);

  // The report itself shows calls that fail or wait.
  const { onWait: _, ...options } = session.options;
  const collect = () => tools.collectFacts(options, values.list("metrics-endpoints"), scans);
  const ofCluster = () => (from === "" ? collect() : tools.withProtection(from, collect));
  let facts: Facts = await orUnknown(isBundle ? tools.readBundle(from) : ofCluster());
  if (scans)
    facts = { ...facts, scan: await scan(call, { ...session, options: atVoters(options, facts) }) };
  const diagnosis = tools.diagnose(facts);
  terminal.out(
    dataText
      ? dataText(tools.reportData(diagnosis))
      : inContext(tools.reportText(diagnosis), session.context),
  );

  const files = {
    bundle: () => tools.bundleText(facts),
    html: () => tools.reportHtml(facts, diagnosis),
  };
  for (const [flag, content] of Object.entries(files)) {
    const path = values.text(flag);
    if (path !== "") await orUnknown(writeFile(path, content()));
  }
  return EXIT_CODES[diagnosis.status];
}

/** A monitoring system would take the usual exit code 1 for a warning about the cluster. */
async function orUnknown<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw new CommandFailure(EXIT_CODES.unknown, failureText(error), { cause: error });
  }
}

/** An observer serves no linearizable reads, and often no keys. */
function atVoters(options: Session["options"], { members, endpoints = [] }: Facts) {
  const memberAt = ({ memberId }: (typeof endpoints)[number]) =>
    members.find(({ id }) => id === memberId);
  if (!endpoints.some((each) => each.isGiven && memberAt(each)?.isObserver)) return options;
  const voters = endpoints.filter(
    (each) => each.problem === "" && memberAt(each)?.isLearner === false,
  );
  return voters.length === 0 ? options : { ...options, endpoints: voters.map(({ url }) => url) };
}

async function scan(call: Call, session: Session): Promise<Facts["scan"]> {
  const range = prefixRange("");
  try {
    const wanted = { range, revision: 0, snapshot: "" };
    const prefixes = await withKeys(call, session, wanted, (keys) => largestPrefixes(keys, range));
    return { problem: "", prefixes };
  } catch (error) {
    return { problem: `the keys could not be read: ${failureText(error)}`, prefixes: [] };
  }
}

/** The folders of up to {@link FOLDER_LEVELS} levels with the most bytes, history included. */
async function largestPrefixes(source: KeySource, range: KeyRange) {
  const sizes = new LargestSums(COUNTED_MAX);
  const add = (key: Uint8Array, bytes: number): void =>
    sizes.add(binaryString(key.subarray(0, folderLength(key))), bytes);
  for await (const kvs of source.pieces(range))
    for (const { key, value } of kvs) add(key, key.length + value.length);
  for await (const { key, bytes } of source.superseded(range)) add(key, bytes);
  return sizes.largest(SHOWN).map(([name, bytes]) => ({
    prefix: escapeForTerminal(Buffer.from(name, "latin1")),
    bytes,
  }));
}
