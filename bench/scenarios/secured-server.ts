// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { TestAuthority } from "../../test/support/harness/certificates.ts";
import { freePort } from "../../test/support/harness/free-port.ts";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { ServerProcess } from "../../test/support/harness/server-process.ts";

/** Starts a server with a second client port that wants TLS. */
export async function startSecured(
  command: ServerCommand,
  dir: string,
  flags: readonly string[] = [],
): Promise<{ readonly server: ServerProcess; readonly port: number }> {
  const authority = await TestAuthority.create("bench", dir);
  const { certFile, keyFile } = await authority.issue("server");
  const [plain, port] = [await freePort(), await freePort()];
  const urls = `http://127.0.0.1:${plain},https://127.0.0.1:${port}`;
  const server = await ServerProcess.start(command, {
    dataDir: join(dir, "data"),
    ports: { client: plain, peer: await freePort() },
    args: [
      `--listen-client-urls=${urls}`,
      `--cert-file=${certFile}`,
      `--key-file=${keyFile}`,
      ...flags,
    ],
  });
  return { server, port };
}
