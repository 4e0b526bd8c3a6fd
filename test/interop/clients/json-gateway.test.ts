// SPDX-License-Identifier: Apache-2.0
// @module-tag clients
// The same JSON requests in the same order get the same answers from our server and genuine etcd.

import { request } from "node:http";
import { text } from "node:stream/consumers";
import { isDeepStrictEqual } from "node:util";
import { expect, test } from "vitest";
import {
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { type JsonRequest, requests } from "./json-requests.ts";

const genuine = genuineCommand();
const own = etcdxCommand();

const SECONDS_SPENT_MAX = 100;

/** Fields that differ between two servers. */
const ownValues = new Set([
  ...["cluster_id", "member_id", "leader", "token", "hash", "dbSize", "dbSizeInUse"],
  ...["raftIndex", "raftAppliedIndex", "raft_term", "raftTerm", "peerURLs", "clientURLs"],
]);

function isOwn(key: string, value: unknown): boolean {
  // IDs of members and leases chosen by the server.
  return ownValues.has(key) || (/ID$/.test(key) && String(value).length > 12);
}

/** Go 1.27 has reworded these syntax errors. Its protobuf library chooses one of two spaces by the program's build. */
function ofAnyBuild(message: unknown): string {
  const reworded =
    /^invalid (escape|character ('\P{ASCII}'|.*(numeric literal|escape|in string)))|^[^:]*max depth$/u;
  return reworded.test(`${message}`) ? "a syntax error" : `${message}`.replaceAll("\u00a0", " ");
}

/** The time left of a lease depends on the server's speed. */
function withoutTimeLeft(value: unknown): unknown {
  const { TTL, grantedTTL } = (value ?? {}) as { TTL?: string; grantedTTL?: string };
  const spent = Number(grantedTTL) - Number(TTL);
  return spent >= 0 && spent < SECONDS_SPENT_MAX ? { ...(value as object), TTL: "…" } : value;
}

class Asker {
  readonly #server: ServerProcess;
  readonly #tokens = new Map<string, string>();

  constructor(server: ServerProcess) {
    this.#server = server;
  }

  async ask(asked: JsonRequest): Promise<unknown> {
    const { path, body, method = "POST", headers = {} } = asked;
    const { port, hostname } = new URL(this.#server.url);
    const token = this.#token(asked.as);
    const sent = request({
      ...{ port, host: hostname, path, method },
      headers: { ...headers, ...(token === undefined ? {} : { Authorization: token }) },
    });
    const answered = new Promise<import("node:http").IncomingMessage>((resolve, reject) => {
      sent.once("response", resolve).once("error", reject);
    });
    sent.end(body);
    const answer = await answered;
    const said = await text(answer);
    const isJson = answer.headers["content-type"] === "application/json" && said !== "";
    const parsed: unknown = isJson
      ? JSON.parse(said, (key, value: unknown) =>
          isOwn(key, value) ? "…" : withoutTimeLeft(key === "message" ? ofAnyBuild(value) : value),
        )
      : said;
    this.#keepToken(asked, said);
    const { date: _, "content-length": __, ...fields } = answer.headers;
    return { status: answer.statusCode, fields, said: parsed };
  }

  #token(as: string | undefined): string | undefined {
    if (as === undefined) return undefined;
    const [, scheme = "", name = ""] = /^(Bearer )?(.*)$/.exec(as) ?? [];
    return scheme + (this.#tokens.get(name) ?? "none");
  }

  #keepToken({ path, body }: JsonRequest, said: string): void {
    if (!path.endsWith("/authenticate") || !said.includes('"token"')) return;
    const { name } = JSON.parse(body) as { name: string };
    this.#tokens.set(name, (JSON.parse(said) as { token: string }).token);
  }
}

async function askAll(command: ServerCommand): Promise<unknown[]> {
  // Only etcd admits every origin by default.
  const server = await ServerProcess.start(command, { args: ["--bcrypt-cost=4", "--cors=*"] });
  try {
    const asker = new Asker(server);
    const answers: unknown[] = [];
    for (const each of requests) answers.push(await asker.ask(each));
    return answers;
  } finally {
    await server.dispose();
  }
}

test("requests of all kinds are answered as etcd answers them", async () => {
  if (genuine === undefined || own === undefined) return;
  const [theirs, ours] = await Promise.all([askAll(genuine), askAll(own)]);
  const differences = requests.flatMap(({ path, body, as = "", method = "" }, at) =>
    isDeepStrictEqual(ours[at], theirs[at])
      ? []
      : [
          `${method} ${path} ${body.slice(0, 100)} ${as}`,
          `- ${JSON.stringify(theirs[at])}`,
          `+ ${JSON.stringify(ours[at])}`,
        ],
  );
  expect(differences).toEqual([]);
});
