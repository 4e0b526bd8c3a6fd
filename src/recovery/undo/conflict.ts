// SPDX-License-Identifier: Apache-2.0

import { bytesOf } from "../../base/binary-string.ts";
import { shellWord } from "../../base/shell-word.ts";
import { escapeForTerminal } from "../../base/terminal-text.ts";
import { objectName } from "../../kubernetes/kinds.ts";
import { definitionKey, locate } from "../../kubernetes/object-key.ts";
import { StoredObject } from "../../kubernetes/stored-object.ts";
import type { Step } from "./step.ts";

/** A key, given as a binary string, for a message. An object is named as the list of changes names it. */
export const shown = (name: string): string => escapeForTerminal(bytesOf(objectName(name)));

/** The key of a step, or the name of its object, as a binary string. */
export function subjectOf({ name, now, before }: Step): string {
  return objectName(name, now ?? StoredObject.of(name, before?.value));
}

/**
 * Turns a step into one that leaves its key alone.
 * @param remedy the command that resolves it, if that is too long for the plan
 */
export function conflict(step: Step, reason: string, remedy?: string): Step {
  const omission = `${escapeForTerminal(bytesOf(subjectOf(step)))} is left as it is: ${reason}${remedy ? `; ${remedy}` : ""}`;
  return { ...step, action: "conflict", reason, omission };
}

/** A command in backticks, ready for a shell. */
export function commandText(...words: readonly string[]): string {
  return `\`${words.map(shellWord).join(" ")}\``;
}

/**
 * The command of kubectl for the object with this key.
 * @param object undefined if it is encrypted, or was not read
 */
export function kubectl(
  verb: string,
  name: string,
  object: StoredObject | undefined,
  ...flags: readonly string[]
): string {
  const { type = "", namespace = "", name: label = "" } = locate(name) ?? {};
  const resource = object
    ? [object.kind.toLowerCase(), ...object.apiVersion.split("/").slice(0, -1)].join(".")
    : (definitionKey(name)?.split("/").at(-1) ?? type);
  const scope = namespace === "" || type === "namespaces" ? [] : ["-n", namespace];
  return commandText("kubectl", verb, resource, label, ...scope, ...flags);
}
