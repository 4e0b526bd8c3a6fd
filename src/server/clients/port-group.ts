// SPDX-License-Identifier: Apache-2.0

import type { Socket } from "node:net";
import type { Logger } from "../../base/contracts/logger.ts";
import { goQuote } from "../../base/go-quote.ts";
import { isSecure, type MemberUrl, type TlsConfig } from "../config/index.ts";
import { type Listener, listen } from "../net/index.ts";
import { RenewedIdentity, TlsPort } from "../tls/index.ts";
import type { ConnectionGate } from "./connection-gate.ts";

const CALLER = "clients/port-group.ts";

type Purpose = "client" | "peer" | "metrics";

/** etcd's words for a URL without TLS where there are certificates, which people look for. */
const UNUSED = {
  client: ["scheme is http or unix while", "--client-cert-auth"],
  peer: ["scheme is HTTP while", "--peer-client-cert-auth"],
} as const;
const NO_CERTIFICATE_FOR_METRICS =
  "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url";

const goList = (names: readonly string[]): string => `[${names.map(goQuote).join(" ")}]`;

/** The listeners of one kind, secured in one way. */
export class PortGroup {
  readonly urls: string[] = [];
  readonly #purpose: Purpose;
  readonly #tls: TlsConfig;
  readonly #gate: ConnectionGate;
  readonly #logger: Logger;
  readonly #listeners: Listener[] = [];
  #identity: RenewedIdentity | undefined;

  constructor(purpose: Purpose, tls: TlsConfig, gate: ConnectionGate, logger: Logger) {
    this.#purpose = purpose;
    this.#tls = tls;
    this.#gate = gate;
    this.#logger = logger;
  }

  get certificateEnds(): [string, number][] {
    const identity = this.#identity;
    return identity === undefined ? [] : [[this.#purpose, identity.current.notAfterMs]];
  }

  /** One listener for each address, whether it is named with one scheme or with two. */
  async listen(urls: readonly MemberUrl[], reusePort: boolean): Promise<void> {
    const places = Map.groupBy(urls, ({ host, socketPath }) => socketPath ?? host);
    for (const shared of places.values()) {
      const secure = shared.filter(isSecure);
      const port = secure.length === 0 ? undefined : this.#secured(secure.length < shared.length);
      for (const url of shared) if (!isSecure(url)) this.#tellUnused(url);
      const givenUrl = shared[0]?.text ?? "";
      const listener = await listen({
        reusePort,
        givenUrl,
        url: givenUrl.replace(/^(http|unix)s:/, "$1:"),
        onSocket: (socket) => {
          if (!this.#gate.admits(socket)) return;
          if (port === undefined) this.#gate.accept(socket);
          else port.accept(socket);
        },
      });
      this.#listeners.push(listener);
      for (const { scheme } of shared) this.urls.push(listener.url.replace(/^[a-z]+/, scheme));
    }
  }

  #secured(takesPlainText: boolean): TlsPort {
    const { certFile, keyFile, allowedNames, allowedHosts } = this.#tls;
    if (allowedNames.length > 0 && allowedHosts.length > 0) {
      const lists = `cns=${goList(allowedNames)}, hostnames=${goList(allowedHosts)}`;
      throw new Error(`AllowedCNs and AllowedHostnames are mutually exclusive (${lists})`);
    }
    if (this.#purpose === "metrics" && certFile === "" && keyFile === "") {
      throw new Error(NO_CERTIFICATE_FOR_METRICS);
    }
    if (certFile === "" || keyFile === "") {
      const text = `KeyFile and CertFile must both be present[key: ${keyFile}, cert: ${certFile}]`;
      throw new Error(text);
    }
    this.#identity ??= new RenewedIdentity(this.#tls, this.#logger);
    return new TlsPort({
      name: this.#purpose === "peer" ? "peer" : "client",
      tls: this.#tls,
      identity: this.#identity,
      takesPlainText,
      accepted: (socket: Socket) => this.#gate.accept(socket),
      logger: this.#logger,
    });
  }

  /** Metrics in plain text alongside TLS client ports are usual. */
  #tellUnused({ text }: MemberUrl): void {
    if (this.#purpose === "metrics") return;
    const { certFile, keyFile, clientCertAuth } = this.#tls;
    const [scheme, flag] = UNUSED[this.#purpose];
    const fields = { [`${this.#purpose}-url`]: text };
    const tell = (what: string): void =>
      this.#logger.log("warn", CALLER, `${scheme} ${what}`, fields);
    if (certFile !== "" || keyFile !== "") {
      tell("key and cert files are present; ignoring key and cert files");
    }
    if (clientCertAuth) tell(`${flag} is enabled; ignoring client cert auth for this URL`);
  }

  async stop(): Promise<void> {
    await Promise.all(this.#listeners.map((listener) => listener.stop()));
  }

  async close(): Promise<void> {
    await Promise.all(this.#listeners.map((listener) => listener.close()));
  }
}
