// SPDX-License-Identifier: Apache-2.0

import type { IncomingMessage, ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import { FAILPOINTS } from "../../../src/base/failpoint-names.ts";
import type { FailpointTable } from "./table.ts";
import { parseSettings } from "./terms.ts";

const MISSING = "failpoint: failpoint does not exist";
const DISABLED = "failpoint: failpoint is disabled";
const UNREADABLE = "failpoint: could not parse terms";

interface Answer {
  readonly status: number;
  readonly body?: string;
}

/** gofail's protocol: GET lists or shows, PUT sets, DELETE clears. */
export class GofailService {
  readonly #table: FailpointTable;
  /** The terms of what is set. */
  readonly #terms: Map<string, string>;

  constructor(table: FailpointTable, settings: string) {
    this.#table = table;
    this.#terms = new Map(parseSettings(settings));
  }

  readonly handle = (request: IncomingMessage, response: ServerResponse): void => {
    const { answering } = this.#table;
    const end = ({ status, body }: Answer): void => {
      response.writeHead(status).end(body);
    };
    // Whoever sets a panic gets the answer before it happens.
    Atomics.store(answering, 0, 1);
    response.once("close", () => {
      Atomics.store(answering, 0, 0);
      Atomics.notify(answering, 0);
    });
    text(request).then(
      (body) => end(this.answer(request.method ?? "", (request.url ?? "").slice(1), body)),
      () => end({ status: 400, body: "failed ReadAll in PUT\n" }),
    );
  };

  answer(method: string, name: string, body: string): Answer {
    if (method === "GET") return name === "" ? this.#list() : this.#show(name);
    if (method === "PUT") return this.#set(name === "failpoints" ? body : `${name}=${body}`);
    if (method === "DELETE") return this.#clear(name);
    return { status: 405, body: "Method not allowed\n" };
  }

  #list(): Answer {
    const lines = [...FAILPOINTS].sort().map((name) => `${name}=${this.#terms.get(name) ?? ""}\n`);
    return { status: 200, body: lines.join("") };
  }

  #show(path: string): Answer {
    const name = path.replace(/\/count$/, "");
    const terms = this.#terms.get(name);
    if (!this.#table.has(name) || terms === undefined) {
      const cause = this.#table.has(name) ? DISABLED : MISSING;
      return { status: 404, body: `failed to GET: ${cause}\n` };
    }
    return { status: 200, body: name === path ? `${terms}\n` : String(this.#table.count(name)) };
  }

  #set(settings: string): Answer {
    const parsed = parseSettings(settings);
    if (parsed === undefined) {
      return { status: 400, body: `fail to parse failpoint: bad failpoint "${settings}"\n` };
    }
    for (const [name, terms] of parsed) {
      const isKnown = this.#table.has(name);
      if (!isKnown || !this.#table.set(name, terms)) {
        const cause = isKnown ? UNREADABLE : MISSING;
        return { status: 400, body: `fail to set failpoint: ${cause}\n` };
      }
      this.#terms.set(name, terms);
    }
    return { status: 204 };
  }

  #clear(name: string): Answer {
    if (!this.#table.has(name) || !this.#terms.delete(name)) {
      const cause = this.#table.has(name) ? DISABLED : MISSING;
      return { status: 400, body: `failed to delete failpoint ${cause}\n` };
    }
    this.#table.clear(name);
    return { status: 204 };
  }
}
