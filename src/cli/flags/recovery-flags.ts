// SPDX-License-Identifier: Apache-2.0

import { badArguments } from "../failures/exit-code.ts";
import { textFlag } from "./flag.ts";
import { pointInTime } from "./point-in-time.ts";

export const identityFlag = textFlag("file with a private key of age, for encrypted backups");

/** The value of `--to`: a revision, a time, or `latest`. */
export function recoveryTarget(text: string) {
  if (text === "latest") return { kind: "latest" } as const;
  if (!/^-?\d+$/.test(text)) return { kind: "time", unixMs: pointInTime("to", text) } as const;
  const revision = Number(text);
  if (revision > 0 && Number.isSafeInteger(revision))
    return { kind: "revision", revision } as const;
  throw badArguments(`--to ${text} is not a revision; revisions start at 1`);
}
