// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import { valueIn } from "../../base/prometheus-text.ts";
import { Client, type ClientOptions, httpGet, isRpcError } from "../../client/index.ts";
import { hasAuthentication, termAfter } from "../../core/archive/index.ts";
import { isDenial, type Source, soon, ZERO } from "./connect.ts";
import { AUTH_REVISION_MS, AUTH_REVISION_RETRY_MS, CHECK_MS } from "./limits.ts";

/**
 * Notices changes of users, roles and authentication. Every call of the auth service is a Raft entry,
 * so this reads the member's metrics, and tries a token that only a cluster without authentication accepts.
 *
 * etcd before 3.5.10 rejects that token in any case, so it gets a call without one. A client certificate
 * can authenticate such a call, so its success then shows nothing, and the next snapshot decides.
 */
export class AuthProbe {
  readonly #options: ClientOptions;
  readonly #clock: Clock;
  readonly #client: Client;
  readonly #rejectsAnyToken: boolean;
  #metricsAtMs = 0;

  constructor({ options, version }: Source, clock: Clock) {
    this.#options = options;
    this.#clock = clock;
    this.#rejectsAnyToken = /^3\.5\.\d(?!\d)/.test(version);
    const { login: _, ...anonymous } = options;
    const login = this.#rejectsAnyToken ? {} : { login: { token: "none" } };
    this.#client = new Client({ ...anonymous, ...login });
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
    const mayBeUser = this.#rejectsAnyToken && this.#options.tls?.certificate !== undefined;
    return this.#client.call(KVService.range, request, soon()).then(
      () => (mayBeUser ? undefined : false),
      (error: unknown) =>
        isRpcError(error, rpcErrors.invalidAuthToken) || isDenial(error) || undefined,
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
