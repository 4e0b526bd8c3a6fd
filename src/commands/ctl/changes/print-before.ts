// SPDX-License-Identifier: Apache-2.0

import { bytesOf } from "../../../base/binary-string.ts";
import { exactJson } from "../../../base/exact-json.ts";
import { escapeForTerminal } from "../../../base/terminal-text.ts";
import type { Call } from "../../../cli/command.ts";
import type { Session } from "../../../cli/connect.ts";
import { yamlText } from "../../../cli/print/yaml-text.ts";
import type { Change } from "../../../recovery/changes/change.ts";
import { earlierObjects } from "../../../recovery/changes/earlier-objects.ts";

/** `changes ID --before`. The output has only manifests, so that kubectl can read it. */
export function printBefore(call: Call, { format }: Session, change: Change): void {
  const { values, terminal, reporter } = call;
  const objects = earlierObjects(change, values.bool("show-secrets"));
  const items = objects.flatMap(({ manifest }) => manifest ?? []);
  // A record of what is missing would be no manifest.
  reporter.output = undefined;
  terminal.out(
    format === "json"
      ? `${exactJson({ apiVersion: "v1", kind: "List", items }, 2)}\n`
      : items.map((manifest) => `---\n${yamlText(manifest)}`).join(""),
  );
  for (const { name, lacks = [], note } of objects) {
    const subject = escapeForTerminal(bytesOf(name));
    if (note !== undefined) reporter.note(`${subject} ${note}`);
    for (const lack of lacks) reporter.reportIncomplete(`${subject} ${lack}`);
  }
}
