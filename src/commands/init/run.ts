// SPDX-License-Identifier: Apache-2.0

import { errorText } from "../../base/error-text.ts";
import { nearestWord } from "../../base/nearest-word.ts";
import { parseDescribedFlags } from "../../cli/flags/described-flags.ts";
import { readTextFile } from "../../cli/json-file.ts";
import type { Terminal } from "../../cli/terminal/terminal.ts";
import { CA_DAYS, validity } from "./authority.ts";
import { ClusterDirectory } from "./cluster-directory.ts";
import { initHelp } from "./help.ts";
import { parseMember } from "./members.ts";
import { checkProtection, environmentText } from "./protection.ts";
import * as steps from "./steps.ts";

const SUBCOMMANDS = initHelp.flatMap(({ id }) => id.split(":").slice(1));

/** Runs `etcdx init`, and returns the exit code. */
export async function runInit(
  words: readonly string[],
  terminal: Pick<Terminal, "out" | "error"> & Partial<Pick<Terminal, "outIsTerminal">>,
  nowMs: number = Date.now(),
): Promise<number> {
  try {
    terminal.out(await perform(parse(words), nowMs, terminal.outIsTerminal?.() === true));
    return 0;
  } catch (error) {
    terminal.error(`Error: ${errorText(error)}\n`);
    return 1;
  }
}

function parse(words: readonly string[]) {
  const described = initHelp.flatMap(({ flags }) => Object.values(flags));
  const { values, positional: positionals } = parseDescribedFlags("etcdx init", words, described);
  const given = (name: string) => (values.changed(name) ? values.text(name) : undefined);
  const [first = ""] = positionals;
  const path = SUBCOMMANDS.includes(first) ? ["init", first] : ["init"];
  const command = `etcdx ${path.join(" ")}`;
  const known = initHelp.find(({ id }) => id === path.join(":"))?.flags ?? {};
  const stray = described.find(({ name }) => values.changed(name) && !(name in known))?.name;
  if (stray !== undefined) throw new Error(`${command} has no flag --${stray}`);
  const near = path.length === 1 && !first.includes("=") && nearestWord(first, SUBCOMMANDS);
  if (near) throw new Error(`unknown command ${JSON.stringify(first)}; did you mean ${near}?`);
  const [dir, daysText] = [values.text("dir"), values.text("days")];
  const days = /^\d+$/.test(daysText) ? Number(daysText) : 0;
  if (days < 1 || days > CA_DAYS) throw new Error(`--days must be from 1 to ${CA_DAYS}`);
  if (dir === "") throw new Error("--dir is empty");
  return { values, given, path, command, dir, days, operands: positionals.slice(path.length - 1) };
}

/** Returns the text to print. */
async function perform(
  call: ReturnType<typeof parse>,
  nowMs: number,
  isSeen: boolean,
): Promise<string> {
  const { path, dir, days, operands } = call;
  if (call.values.bool("help")) return (await import("../../cli/help/oclif.ts")).oclifHelp(path);
  const issue = { nowMs, days };
  const expiry = validity(nowMs, days).notAfter.toISOString().slice(0, "yyyy-mm-dd".length);
  const [, subcommand] = path;
  if (subcommand === undefined) {
    if (operands.length === 0) {
      throw new Error("name the members, as in etcdx init n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3");
    }
    const file = call.given("environment-file");
    const created = await ClusterDirectory.create(dir, operands.map(parseMember), issue, {
      protection: checkProtection({
        backupTo: call.given("backup-to"),
        backupRecipients: call.given("backup-recipients"),
        auditedPrefixes: call.given("audit-log-read-prefixes"),
      }),
      environment: file === undefined ? undefined : environmentText(readTextFile(file)),
    });
    return steps.createdText(created, expiry) + (isSeen ? steps.contextText(created) : "");
  }
  const [operand = ""] = operands;
  const count = subcommand === "finish" ? 0 : 1;
  if (subcommand !== "renew" && operands.length !== count) {
    throw new Error(
      `${call.command} takes ${count === 0 ? "no" : "one"} argument; see ${call.command} --help`,
    );
  }
  const cluster = ClusterDirectory.open(dir);
  switch (subcommand) {
    case "add-member": {
      const member = parseMember(operand);
      await cluster.addMember(member, issue);
      return steps.addedMemberText(cluster, member);
    }
    case "finish":
      cluster.finish();
      return "The members' files now have initial-cluster-state: existing.\n";
    case "remove-member":
      return steps.removedMemberText(cluster, cluster.removeMember(operand));
    case "add-client":
      return steps.addedClientText(cluster, operand, await cluster.addClient(operand, issue));
    default: {
      const renewed = await cluster.renew(operands, issue, call.values.bool("new-keys"));
      return steps.renewedText(cluster, renewed, expiry);
    }
  }
}
