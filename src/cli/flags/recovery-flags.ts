// SPDX-License-Identifier: Apache-2.0

import type { ArchiveLocation } from "../../recovery/history/archive-choice.ts";
import { badArguments } from "../failures/exit-code.ts";
import { boolFlag, type FlagValues, listFlag, textFlag } from "./flag.ts";
import { pointInTime, sinceTime } from "./point-in-time.ts";

export const identityFlag = textFlag(
  "file or pipe with a private key of age, for encrypted backups; - for standard input",
);

export const timelineFlag = textFlag(
  "with --from, the timeline to use if there are several; snapshot list shows them",
);

/** The value of `--timeline`; empty if it is not set. */
export function wantedTimeline(values: FlagValues): string {
  const timeline = values.ownText("timeline");
  if (timeline !== "" && values.ownText("from") === "")
    throw badArguments("--timeline needs --from");
  return timeline;
}

/** The values of `--from` and its companions; undefined without them. */
export function archiveOf(values: FlagValues): ArchiveLocation | undefined {
  const [location, identity] = [values.ownText("from"), values.ownText("identity")];
  const timeline = wantedTimeline(values);
  if (location !== "") return { location, timeline, identity };
  if (identity === "" || values.ownText("snapshot") !== "") return undefined;
  throw badArguments(`--identity needs --from${values.flag("snapshot") ? " or --snapshot" : ""}`);
}

/** The flags of the commands that also read the backups that a context or a client file names. */
export const savedArchiveFlags = {
  from: textFlag("backup directory or s3:// URL with the archive; by default that of the context"),
  timeline: timelineFlag,
  identity: identityFlag,
  "no-backups": boolFlag("use only the cluster's history, although the context names backups"),
};

export const auditLogFlag = listFlag(
  "audit logs of kube-apiserver or etcdx, or their directory, which name users; by default those of the context",
  [],
);

/** Like `archiveOf`, for a command with `savedArchiveFlags`, once its session is open. */
export function savedArchiveOf(values: FlagValues): ArchiveLocation | undefined {
  if (values.bool("no-backups") && values.changed("from"))
    throw badArguments("set only one of --from and --no-backups");
  const location = values.saved.get("backups");
  if (location === undefined || values.changed("from") || values.bool("no-backups"))
    return archiveOf(values);
  const identity = values.text("identity") || (values.saved.get("identity") ?? "");
  return { location, timeline: values.text("timeline"), identity };
}

/** The value of a flag such as `--to`: a revision, a time, or `latest`. */
export function recoveryTarget(text: string, flag = "to") {
  if (text === "latest") return { kind: "latest" } as const;
  if (!/^-?\d+$/.test(text)) return { kind: "time", unixMs: pointInTime(flag, text) } as const;
  const revision = Number(text);
  if (revision > 0 && Number.isSafeInteger(revision))
    return { kind: "revision", revision } as const;
  throw badArguments(`--${flag} ${text} is not a revision; revisions start at 1`);
}

type Target = ReturnType<typeof recoveryTarget>;

/** The value of `--since`. */
export function periodStart(text: string) {
  const since = recoveryTarget(text, "since");
  if (since.kind === "latest") throw badArguments("--since must be a revision or a time");
  if (since.kind === "time") sinceTime(text);
  return since;
}

/** The value of `--until`, which must follow the value of another flag; undefined if it is empty. */
export function periodEnd(text: string, start: Target | undefined, startFlag: string) {
  if (text === "") return undefined;
  const until = recoveryTarget(text, "until");
  const isEmpty =
    until.kind === "time"
      ? start?.kind === "time" && until.unixMs <= start.unixMs
      : until.kind === "revision" && start?.kind === "revision" && until.revision <= start.revision;
  if (isEmpty) throw badArguments(`--until must be after --${startFlag}`);
  return until;
}
