// SPDX-License-Identifier: Apache-2.0

import { printable } from "../../../base/terminal-text.ts";
import type { Argument, Call } from "../../../cli/command.ts";
import { readCallSettings } from "../../../cli/connect.ts";
import { CONNECTION_FLAGS, withoutConnection } from "../../../cli/contexts/connection-source.ts";
import type { ContextStore } from "../../../cli/contexts/context-store.ts";
import { badArguments } from "../../../cli/failures/exit-code.ts";
import { CONTEXT, settingsObject } from "../../../cli/flags/client-config.ts";
import { Records } from "../../../cli/keys/records.ts";

export const contextArgument: Argument = { name: CONTEXT, description: "name of the context" };

/** @throws {CommandFailure} unless the call has exactly one argument */
export function oneName({ positional }: Call): string {
  if (positional[0] !== undefined && positional.length === 1) return positional[0];
  throw badArguments("expected the name of one context; see etcdx ctl context list");
}

/** Runs a command about contexts that connects to nothing, and writes its records. */
export async function withRecords(call: Call, work: (records: Records) => void): Promise<number> {
  const flag = [...CONNECTION_FLAGS, CONTEXT].find((name) => call.values.changed(name));
  if (flag !== undefined) throw badArguments(`this command connects to nothing: omit --${flag}`);
  const environment = withoutConnection(call.environment);
  const { format } = readCallSettings({ ...call, environment }, { ignoresCurrentContext: true });
  const records = await Records.open(call, format);
  work(records);
  records.flush();
  return 0;
}

/** A context for output, without its password. */
export function shownContext(store: ContextStore, name: string) {
  const settings = new Map(store.read(name));
  const [user = "", ...rest] = settings.get("user")?.split(":") ?? [];
  // Without a password of its own, a user is NAME:PASSWORD.
  const isJoined = !settings.has("password") && rest.length > 0;
  if (isJoined) settings.set("user", user);
  const hasPassword = settings.delete("password") || isJoined;
  const endpoints = settings.get("endpoints")?.replace(/\/\/[^/@,]*@/g, "//");
  if (endpoints !== undefined) settings.set("endpoints", endpoints);
  const current = store.isCurrent(name);
  return { name, current, ...settingsObject(settings), "password-stored": hasPassword };
}

/** A field of a context as text for a terminal. */
export function fieldText(value: unknown): string {
  return printable(String(value ?? ""));
}
