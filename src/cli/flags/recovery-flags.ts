// SPDX-License-Identifier: Apache-2.0

import { badArguments } from "../failures/exit-code.ts";
import { type FlagValues, textFlag } from "./flag.ts";
import { pointInTime } from "./point-in-time.ts";

export const identityFlag = textFlag(
  "file or pipe with a private key of age, for encrypted backups; - for standard input",
);

export const timelineFlags = {
  timeline: textFlag(
    "with --from, the timeline to use if there are several; snapshot list shows them",
  ),
  history: textFlag("another name for --timeline"),
};

/** The value of `--timeline` or its alias; empty if neither is set. */
export function wantedTimeline(values: FlagValues): string {
  const [flag, alias] = Object.keys(timelineFlags).filter(
    // The --history of `du` is a switch.
    (name) => values.changed(name) && values.flag(name)?.kind === "string",
  );
  if (flag === undefined) return "";
  if (alias !== undefined)
    throw badArguments("--history is another name for --timeline; set only one");
  const timeline = values.ownText(flag);
  // An unset shell variable must not select another timeline.
  if (timeline === "") throw badArguments(`--${flag} needs an ID`);
  if (values.ownText("from") === "") throw badArguments(`--${flag} needs --from`);
  return timeline;
}

export interface ArchiveFlags {
  /** A backup directory or a bucket. */
  readonly location: string;
  /** Empty if not set. */
  readonly timeline: string;
  readonly identity: string;
}

/** The values of `--from` and its companions; undefined without them. */
export function archiveOf(values: FlagValues): ArchiveFlags | undefined {
  const [location, identity] = [values.ownText("from"), values.ownText("identity")];
  const timeline = wantedTimeline(values);
  if (location !== "") return { location, timeline, identity };
  if (identity !== "") throw badArguments("--identity needs --from");
  return undefined;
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
