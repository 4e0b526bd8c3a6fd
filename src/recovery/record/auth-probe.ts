// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import { valueIn } from "../../base/prometheus-text.ts";
import { Client, type ClientOptions, httpGet, isRpcError } from "../../client/index.ts";
import { hasAuthentication, termAfter } from "../../core/archive/index.ts";
import { soon, ZERO } from "./connect.ts";
import { AUTH_REVISION_MS, AUTH_REVISION_RETRY_MS, CHECK_MS } from "./limits.ts";

/**
 * Notices changes of users, roles and authentication. Every call of the auth service is a Raft entry,
 * so this reads the member's metrics, and tries a token that only a cluster without authentication accepts.
 */
export class AuthProbe {
  readonly #options: ClientOptions;
  readonly #clock: Clock;
  readonly #client: Client;
  #metricsAtMs = 0;

  constructor(options: ClientOptions, clock: Clock) {
    this.#options = options;
    this.#clock = clock;
    this.#client = new Client({ ...options, login: { token: "none" } });
  }

  /** The recorded term for the cluster's state. Never rejects. */
  async termAfter(term: number): Promise<number> {
    const revision = await this.#revision();
    // etcd logs each rejected token, and disabling authentication raises the auth revision.
    const mayDiffer =
      !hasAuthentication(term) || termAfter(term, { revision, isEnabled: true }) > term;
    return termAfter(term, { revision, isEnabled: mayDiffer ? await this.#isEnabled() : true });
  }

  close(): void {
    this.#client.close();
  }

  #isEnabled(): Promise<boolean | undefined> {
    const request = { key: ZERO, countOnly: true, serializable: true };
    return this.#client.call(KVService.range, request, soon()).then(
      () => false,
      (error: unknown) => isRpcError(error, rpcErrors.invalidAuthToken) || undefined,
    );
  }

  /** Undefined unless a read is due, and the client port serves metrics. */
  async #revision(): Promise<number | undefined> {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#metricsAtMs) return undefined;
    const [{ tls }, [endpoint = ""]] = [this.#options, this.#options.endpoints];
    const page = await httpGet(endpoint, "/metrics", { tls, timeoutMs: 2 * CHECK_MS }).catch(
      () => {},
    );
    const value =
      valueIn(page?.text.split("\n") ?? [], "etcd_debugging_auth_revision") ?? Number.NaN;
    const isRead = Number.isInteger(value) && value < 2 ** 40;
    this.#metricsAtMs = nowMs + (isRead ? AUTH_REVISION_MS : AUTH_REVISION_RETRY_MS);
    return isRead ? value : undefined;
  }
}
