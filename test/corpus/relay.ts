// SPDX-License-Identifier: Apache-2.0
//
// The source of the truth. Each command impersonates a user of its own, and reaches the API server through
// this relay, which finds the revision that each of its requests has written.

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { Agent, request } from "node:https";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { locate } from "../../src/kubernetes/object-key.ts";
import { StoredObject } from "../../src/kubernetes/stored-object.ts";
import type { Command, RecordedWrite } from "./recording.ts";
import type { WatchedEtcd } from "./watched-etcd.ts";

export interface Session {
  readonly command: Command;
  /** How long the API server seems to need for the next write. */
  readonly delayMs: () => number;
  /** Replaces Helm's field manager, as a program does that embeds Helm's library. */
  readonly manager?: string | undefined;
}

export class Relay {
  /** By the name of the impersonated user. */
  readonly sessions = new Map<string, Session>();
  readonly #etcd: WatchedEtcd;
  readonly #upstream: { url: string; token: string; agent: Agent };
  readonly #deletes: { command: Command; path: string; after: number }[] = [];
  readonly #server = createServer((incoming, outgoing) => {
    this.#forward(incoming, outgoing).catch(() => outgoing.destroy());
  });

  constructor(etcd: WatchedEtcd, kubeconfig: string) {
    const { clusters, users } = JSON.parse(kubeconfig);
    const ca = readFileSync(clusters[0].cluster["certificate-authority"]);
    const agent = new Agent({ keepAlive: true, ca });
    this.#etcd = etcd;
    this.#upstream = { url: clusters[0].cluster.server, token: users[0].user.token, agent };
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async listen(): Promise<void> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
  }

  [Symbol.dispose](): void {
    this.#server.close().closeAllConnections();
    this.#upstream.agent.destroy();
  }

  /** The response to a delete has no revision, so it gets the next delete or termination of its key. */
  attributeDeletes(): void {
    for (const { command, path, after } of this.#deletes.splice(0)) {
      const write = this.#etcd.writes.find((each) => each.revision > after && ends(each, path));
      if (write !== undefined) command.revisions.push(write.revision);
    }
  }

  async #forward(incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    const { method = "GET", url = "" } = incoming;
    const { "impersonate-user": user, ...given } = incoming.headers;
    const session = method === "GET" ? undefined : this.sessions.get(String(user));
    const headers = { ...given, authorization: `Bearer ${this.#upstream.token}` };
    const body = await buffer(incoming);
    if (session === undefined) {
      const response = await this.#send(method, url, headers, body);
      // A watch begins with its headers, long before its first event.
      outgoing.writeHead(response.statusCode ?? 500, response.headers).flushHeaders();
      return pipeline(response, outgoing);
    }
    const { command, manager } = session;
    await sleep(session.delayMs());
    const after = await this.#etcd.revision();
    const response = await this.#send(
      method,
      manager ? url.replace("fieldManager=helm", `fieldManager=${manager}`) : url,
      {
        ...headers,
        "impersonate-user": user,
        "impersonate-group": "system:masters",
        accept: "application/json",
        "accept-encoding": "identity",
        ...(manager && { "user-agent": `${manager}/v1` }),
      },
      body,
    );
    const [content, status] = [await buffer(response), response.statusCode ?? 500];
    outgoing.writeHead(status, response.headers).end(content);
    if (status >= 300) return;
    const revision = Number(JSON.parse(content.toString()).metadata?.resourceVersion);
    if (method === "DELETE") this.#deletes.push({ command, path: url.split("?")[0] ?? "", after });
    // A request that changes nothing returns an older revision.
    else if (revision > after) command.revisions.push(revision);
  }

  async #send(method: string, path: string, headers: IncomingMessage["headers"], body: Buffer) {
    const { url, agent } = this.#upstream;
    const { host: _, ...others } = headers;
    const call = request(url + path, { method, headers: others, agent }).end(body);
    const [response] = await once(call, "response");
    return response as IncomingMessage;
  }
}

/** Whether a write deletes the object at a path of the API, or marks it as terminating. */
function ends({ key, value }: RecordedWrite, path: string): boolean {
  const { type, namespace, name } = locate(key) ?? {};
  const scope = namespace === "" || type === "namespaces" ? "" : `/namespaces/${namespace}`;
  if (!path.endsWith(`${scope}/${type === "specs" ? "services" : type}/${name}`)) return false;
  return value === undefined || !!StoredObject.of(key, Buffer.from(value, "latin1"))?.isTerminating;
}
