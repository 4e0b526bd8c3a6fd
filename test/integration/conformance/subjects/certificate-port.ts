// SPDX-License-Identifier: Apache-2.0

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as grpc from "@grpc/grpc-js";
import { TestAuthority } from "../../../support/harness/certificates.ts";
import { freePort } from "../../../support/harness/free-port.ts";
import { GrpcClient } from "../../../support/harness/grpc-client.ts";
import type { ServerOptions } from "../../../support/harness/server-process.ts";

/**
 * A second client port of a server, on which the name in the client's certificate identifies the
 * user.
 */
export class CertificatePort {
  /** Options for starting the server. */
  readonly options: ServerOptions;
  readonly #port: number;
  readonly #directory: string;
  readonly #authority: TestAuthority;

  private constructor(
    options: ServerOptions,
    port: number,
    directory: string,
    authority: TestAuthority,
  ) {
    this.options = options;
    this.#port = port;
    this.#directory = directory;
    this.#authority = authority;
  }

  static async create(args: readonly string[]): Promise<CertificatePort> {
    const directory = mkdtempSync(join(tmpdir(), "etcdx-test-"));
    const authority = await TestAuthority.create("ca", directory);
    const { certFile, keyFile } = await authority.issue("server");
    const port = await freePort();
    const ports = { client: await freePort(), peer: await freePort() };
    const urls = `http://127.0.0.1:${ports.client},https://127.0.0.1:${port}`;
    const secured = [
      `--listen-client-urls=${urls}`,
      `--cert-file=${certFile}`,
      `--key-file=${keyFile}`,
      `--trusted-ca-file=${authority.caFile}`,
      "--client-cert-auth",
    ];
    return new CertificatePort({ ports, args: [...args, ...secured] }, port, directory, authority);
  }

  /** Creates a client whose certificate has this name. */
  async client(name: string): Promise<GrpcClient> {
    const { keyFile, certFile } = await this.#authority.issue(name);
    const credentials = grpc.credentials.createSsl(
      readFileSync(this.#authority.caFile),
      readFileSync(keyFile),
      readFileSync(certFile),
    );
    // The server's name must not be an IP address.
    return new GrpcClient(`localhost:${this.#port}`, credentials);
  }

  dispose(): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }
}
