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
  const [flag, alias] = Object.keys(timelineFlags).filter((name) => values.changed(name));
  if (flag === undefined) return "";
  if (alias !== undefined)
    throw badArguments("--history is another name for --timeline; set only one");
  const timeline = values.ownText(flag);
  // An unset shell variable must not select another timeline.
  if (timeline === "") throw badArguments(`--${flag} needs an ID`);
  if (values.ownText("from") === "") throw badArguments(`--${flag} needs --from`);
  return timeline;
}

/** The value of `--to`: a revision, a time, or `latest`. */
export function recoveryTarget(text: string) {
  if (text === "latest") return { kind: "latest" } as const;
  if (!/^-?\d+$/.test(text)) return { kind: "time", unixMs: pointInTime("to", text) } as const;
  const revision = Number(text);
  if (revision > 0 && Number.isSafeInteger(revision))
    return { kind: "revision", revision } as const;
  throw badArguments(`--to ${text} is not a revision; revisions start at 1`);
}
