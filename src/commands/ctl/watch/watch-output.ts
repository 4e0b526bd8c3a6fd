// SPDX-License-Identifier: Apache-2.0

import type { WatchResponse } from "../../../api/gen/etcdserverpb.ts";
import type { Event } from "../../../api/gen/mvccpb.ts";
import { rpcErrors } from "../../../api/rpc-errors.ts";
import type { ByteText } from "../../../base/byte-text.ts";
import { goQuote, goQuoteBytes } from "../../../base/go-quote.ts";
import type { Call } from "../../../cli/command.ts";
import { printAnswer, type Session } from "../../../cli/connect.ts";
import { programEnvironment } from "../../../cli/contexts/connection-source.ts";
import { CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { runCommand } from "../../../cli/run-command.ts";
import type { Terminal } from "../../../cli/terminal/terminal.ts";
import { HopelessError, RpcError, WatchRefusedError } from "../../../client/index.ts";

/** Prints the answers of a watch and runs the command for each event. */
export class WatchOutput {
  readonly #terminal: Terminal;
  readonly #session: Session;
  readonly #command: readonly ByteText[];
  readonly #environment: Call["environment"];

  constructor(call: Call, session: Session, command: readonly ByteText[]) {
    this.#terminal = call.terminal;
    this.#environment = programEnvironment(call);
    this.#session = session;
    this.#command = command;
  }

  /**
   * Processes answers until the watch ends, and prints the reason if there is one.
   * @throws {CommandFailure} if the format does not exist or the command fails
   */
  async follow(answers: AsyncIterable<WatchResponse>): Promise<void> {
    try {
      for await (const response of answers) {
        if (response.canceled) return this.#canceled(response);
        if (!response.created) await this.#take(response);
      }
    } catch (error) {
      if (error instanceof HopelessError) throw error;
      if (!(error instanceof RpcError || error instanceof WatchRefusedError)) throw error;
      this.#end(error.message);
    }
  }

  async #take(response: WatchResponse): Promise<void> {
    const revision = response.header?.revision ?? 0;
    if (response.events.length === 0) this.#terminal.out(`progress notify: ${revision}\n`);
    this.#print(response);
    for (const event of response.events) {
      if (this.#command.length > 0) {
        await runForEvent(this.#command, revision, event, this.#terminal, this.#environment);
      }
    }
  }

  #canceled(response: WatchResponse): void {
    const compacted = response.compactRevision !== 0;
    // etcd's client hides the reason if a watch ends that had already begun.
    if (!compacted && !response.created) return;
    this.#end(compacted ? rpcErrors.compacted.message : response.cancelReason, response);
  }

  /** The end of a watch, with the answer that caused it if the client can decode it. */
  #end(reason: string, response?: WatchResponse): void {
    this.#terminal.error(`watch was canceled (${reason})\n`);
    const known = response?.created === false ? response.header : undefined;
    this.#print({
      header: known,
      compactRevision: response?.compactRevision ?? 0,
      canceled: true,
      created: false,
      events: [],
      watchId: 0n,
      cancelReason: "",
      fragment: false,
    });
  }

  #print(response: WatchResponse): void {
    const { format, printer } = this.#session;
    printAnswer(this.#terminal, format, printer.watch, response);
  }
}

/**
 * Runs the user's command for one event, with our output, and waits for its end.
 * @throws {CommandFailure} if it cannot be started or fails, which was already printed
 */
async function runForEvent(
  command: readonly ByteText[],
  revision: number,
  event: Event,
  terminal: Terminal,
  environment: Call["environment"],
): Promise<void> {
  const empty = new Uint8Array(0);
  const { problem } = await runCommand(command, {
    ...environment,
    ETCD_WATCH_REVISION: String(revision),
    ETCD_WATCH_EVENT_TYPE: goQuote(event.type === 1 ? "DELETE" : "PUT"),
    ETCD_WATCH_KEY: goQuoteBytes(event.kv?.key ?? empty),
    ETCD_WATCH_VALUE: goQuoteBytes(event.kv?.value ?? empty),
  });
  if (problem === undefined) return;
  terminal.error(`command [${command.map(goQuote).join(" ")}] error (${problem})\n`);
  throw new CommandFailure(ExitCode.error, "");
}
