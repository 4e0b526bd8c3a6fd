// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { createServer, type Server } from "node:http";

/** The outcome of a step. `text` is logged when it changes. */
export interface Status {
  readonly kind: "acted" | "wait" | "done";
  readonly text: string;
}

/** Responds with the status: with 200 if it is `done`, and otherwise with 503. */
export async function serveStatus(url: URL, status: () => Status): Promise<Server> {
  const server = createServer((_, response) => {
    const { kind, text } = status();
    response.writeHead(kind === "done" ? 200 : 503).end(`${text}\n`);
  });
  // Without a host, Node also listens on IPv6, which may be all that a pod has.
  const host = url.hostname === "0.0.0.0" ? undefined : url.hostname;
  await once(server.listen(Number(url.port), host), "listening");
  return server;
}
