// SPDX-License-Identifier: Apache-2.0

import { badArguments } from "../failures/exit-code.ts";
import { type FlagValues, textFlag } from "./flag.ts";
import { pointInTime } from "./point-in-time.ts";

export const identityFlag = textFlag(
  "file or pipe with a private key of age, for encrypted backups; - for standard input",
);

export const historyFlag = textFlag(
  "with --from, the history to use if there are several; snapshot list shows them",
);

/** The value of `--history`; empty if it is not set. */
export function wantedHistory(values: FlagValues): string {
  const history = values.ownText("history");
  if (history !== "" && values.ownText("from") === "") throw badArguments("--history needs --from");
  // An unset shell variable must not select another history.
  if (history === "" && values.changed("history")) throw badArguments("--history needs an ID");
  return history;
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
