// SPDX-License-Identifier: Apache-2.0

import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

/** A member of another release, as far as one that joins asks it; gives its URL to `use`. */
export async function besideMember(
  answers: Readonly<Record<string, string>>,
  use: (url: string) => Promise<void>,
  delayMs = 0,
): Promise<void> {
  const server = createServer(({ url = "" }, response) => {
    const { port } = server.address() as AddressInfo;
    const text = answers[url.replace(/\?.*/, "")]?.replaceAll("<port>", String(port));
    response.setHeader("X-Etcd-Cluster-ID", "c1");
    setTimeout(() => response.writeHead(text === undefined ? 404 : 200).end(text), delayMs);
  });
  await new Promise<void>((resolve) => {
    server.listen(0, "127.0.0.1", resolve);
  });
  try {
    await use(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  } finally {
    server.close();
  }
}
