// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import { type Compare, KVService, type RequestOp } from "../../api/gen/etcdserverpb.ts";
import type { Init } from "../../api/message-codec.ts";
import type { ByteText } from "../../base/byte-text.ts";
import type { Call, Command, Program } from "../../cli/command.ts";
import { command } from "../../cli/command.ts";
import { allFlags, findCommand } from "../../cli/command-tree.ts";
import { openSession, printAnswer, withClient } from "../../cli/connect.ts";
import {
  deletion,
  putRequest,
  RANGE_WARNING_MS,
  rangeRequest,
  refuseWideDeletion,
} from "../../cli/ctl/kv-requests.ts";
import { badArguments, ExitCode } from "../../cli/failures/exit-code.ts";
import { boolFlag } from "../../cli/flags/flag.ts";
import { parseFlags } from "../../cli/flags/flag-parser.ts";
import { rejectExtraWords } from "../../cli/flags/ignored-input.ts";
import { splitWords } from "../../cli/flags/words.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import { helpText, usageText } from "../../cli/help/help.ts";
import { LineReader, readRest } from "../../cli/terminal/line-reader.ts";
import type { Terminal } from "../../cli/terminal/terminal.ts";
import { invalidInput, parseCompare } from "./txn/txn-syntax.ts";

export const txn = command({
  words: ["txn"],
  group: CtlGroup.keyValue,
  summary: "Runs several requests in one transaction",
  description: `Reads a transaction from the standard input and runs it atomically.

It has three sections, each ended by an empty line: comparisons, the requests to run if all of
them are true, and the requests to run otherwise.

A comparison is <target>("<key>") <operator> "<value>". Targets are version, create, mod, value and
lease; operators are =, !=, > and <. A request is a get, put or del as on the command line.

    mod("key1") > "0"

    put key1 "a new value"

    put key1 "the first value"
    put key2 "and another one"
`,
  examples: ["txn < transaction.txt", "txn --interactive"],
  synopsis: "txn [options]",
  flags: {
    interactive: boolFlag("prompt for each section", { char: "i" }),
  },
  run,
});

async function run(call: Call): Promise<number> {
  const { terminal, values } = call;
  if (call.positional.length > 0) {
    throw badArguments("txn command does not accept argument");
  }
  const session = await openSession(call);
  const reader = new TxnReader(call, values.bool("interactive"));
  const request = await reader.read();
  const response = await withClient(session.options, (client) =>
    client.call(KVService.txn, request, { repeatable: isReadOnly(request) }),
  );
  printAnswer(terminal, session.format, session.printer.txn, response);
  return ExitCode.success;
}

interface TxnClauses {
  readonly compare: readonly Init<Compare>[];
  readonly success: readonly Init<RequestOp>[];
  readonly failure: readonly Init<RequestOp>[];
}

function isReadOnly({ success, failure }: TxnClauses): boolean {
  return [...success, ...failure].every((operation) => operation.requestRange !== undefined);
}

const operationNames = ["get", "put", "del"];

/** Reads the three sections of a transaction; each ends with an empty line. */
class TxnReader {
  readonly #terminal: Terminal;
  readonly #prompts: boolean;
  readonly #isExact: boolean;
  readonly #lines: LineReader;
  /** The operations as a program without a name, so that usage texts start with the operation. */
  readonly #operations: Program;

  constructor(call: Call, prompts: boolean) {
    this.#terminal = call.terminal;
    this.#prompts = prompts;
    this.#isExact = call.program.isExact === true;
    this.#lines = new LineReader(call.terminal);
    this.#operations = {
      ...call.program,
      name: "",
      // An operation accepts only what the server supports.
      isExact: true,
      globalFlags: {},
      commands: call.program.commands.filter(({ words }) =>
        operationNames.includes(words.join(" ")),
      ),
    };
  }

  async read(): Promise<TxnClauses> {
    const compare = await this.#section("compares:", async (line) => parseCompare(line));
    const operation = (line: ByteText): Promise<Init<RequestOp>> => this.#operation(line);
    const success = await this.#section("success requests (get, put, del):", operation);
    const failure = await this.#section("failure requests (get, put, del):", operation);
    return { compare, success, failure };
  }

  async #section<T>(prompt: string, parse: (line: ByteText) => Promise<T>): Promise<T[]> {
    if (this.#prompts) this.#terminal.out(`${prompt}\n`);
    const parts: T[] = [];
    for (;;) {
      const line = this.#lines.line()?.trim();
      if (line === undefined) throw invalidInput("EOF");
      if (line === "") return parts;
      parts.push(await parse(line));
    }
  }

  async #operation(line: ByteText): Promise<Init<RequestOp>> {
    const words = splitWords(line);
    if (words === undefined) throw invalidInput("invalid syntax");
    if (words.length < 2) throw invalidInput(`invalid txn compare request: ${line}`);
    const { command, rest } = findCommand(this.#operations, words);
    const refused = invalidInput(`invalid txn request: ${line}`);
    if (command === undefined) throw refused;
    const parsed = parseFlags(rest, allFlags(this.#operations, command));
    if (!parsed.ok) {
      this.#terminal.error(`${usageText(this.#operations, command)}\n`);
      throw refused;
    }
    if (parsed.words.values.bool("help")) {
      this.#terminal.out(helpText(this.#operations, command));
      throw refused;
    }
    return this.#request(command, parsed.words);
  }

  async #request(
    command: Command,
    words: Parameters<typeof rangeRequest>[0],
  ): Promise<Init<RequestOp>> {
    if (!this.#isExact) rejectExtraWords(words.positional, 2);
    switch (command.words[0]) {
      case "get":
        return { requestRange: rangeRequest(words) };
      case "put":
        return { requestPut: putRequest(words, () => readRest(this.#terminal)) };
      default: {
        const { request, warning } = deletion(words);
        if (!this.#isExact) refuseWideDeletion(words);
        if (warning !== "") {
          this.#terminal.error(warning);
          await delay(RANGE_WARNING_MS);
        }
        return { requestDeleteRange: request };
      }
    }
  }
}
