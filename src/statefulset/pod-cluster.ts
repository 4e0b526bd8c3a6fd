// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ClusterService, MaintenanceService } from "../api/gen/etcdserverpb.ts";
import { errorText } from "../base/error-text.ts";
import { Client, type ClientOptions } from "../client/index.ts";
import type { PodMember } from "../core/scaling/index.ts";
import { readinessProblem } from "./probes.ts";
import { bounded, enableAuth, type RootLogin, rootLogin } from "./root-user.ts";

/** A pod is ready, so there is a quorum, but the controller cannot read the members. */
export class MemberListError extends Error {}

/** The lists are indexed by ordinal. */
export interface PodClusterOptions {
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly metricsUrls: readonly string[];
  /** Has `ca.crt`, `tls.crt` and `tls.key`; empty without TLS. */
  readonly tlsDir: string;
  readonly passwordFile: string;
}

/** The members in the pods, as their administrator sees them. */
export class PodCluster {
  readonly #options: PodClusterOptions;
  readonly #clients = new Map<number, Client>();
  #login: RootLogin | undefined;
  /** The pod that served the last member list. */
  #serving = 0;

  constructor(options: PodClusterOptions) {
    this.#options = options;
  }

  /**
   * @param pods the StatefulSet's replicas. The names of other pods would be sent to upstream DNS.
   * @throws {Error} if no quorum responds
   */
  async members(pods: number): Promise<PodMember[]> {
    const { peerUrls, metricsUrls } = this.#options;
    // The member list shows a new voter as such before its promotion; /readyz does not.
    const problems = await Promise.all(metricsUrls.slice(0, pods).map(readinessProblem));
    const ready = problems.map((problem) => problem === undefined);
    if (!ready.includes(true)) {
      const reasons = problems.map((problem, ordinal) => `pod ${ordinal}: ${problem}`);
      throw new Error(["no pod is ready", ...reasons].join("; "));
    }
    if (!ready[this.#serving]) this.#serving = ready.indexOf(true);
    const { members, leader } = await this.#list().catch((cause: unknown) => {
      const text = errorText(cause);
      const reason = text.includes("authentication failed")
        ? "root's password is not the one in the Secret auth.rootPasswordSecret"
        : text;
      const message = `pod ${this.#serving} is ready, but does not list the members: ${reason}`;
      throw new MemberListError(message, { cause });
    });
    return members.map(({ ID, peerURLs, clientURLs }) => {
      const at = peerUrls.findIndex((url) => peerURLs.includes(url));
      return {
        id: ID,
        ordinal: at < 0 ? undefined : at,
        isReady: ready[at] === true && clientURLs.length > 0,
        isLeader: ID === leader,
      };
    });
  }

  async #list() {
    const client = this.#client(this.#serving);
    const request = { linearizable: true };
    const { members } = await client.call(ClusterService.memberList, request, bounded());
    const { leader } = await client.call(MaintenanceService.status, {}, bounded());
    return { members, leader };
  }

  /** Returns whether authentication was off although there is a root password. */
  async enableAuth(): Promise<boolean> {
    const client = this.#client(this.#serving);
    return this.#login !== undefined && (await enableAuth(client, this.#login));
  }

  async add(ordinal: number): Promise<void> {
    const peerURLs = this.#options.peerUrls.slice(ordinal, ordinal + 1);
    await this.#client(this.#serving).call(ClusterService.memberAdd, { peerURLs }, bounded());
  }

  async remove({ id, ordinal }: PodMember, members: readonly PodMember[]): Promise<void> {
    // The leader has the most accurate view for its own check of the quorum.
    const via = members.find((other) => other.isLeader && other.ordinal !== ordinal)?.ordinal;
    await this.#client(via ?? this.#serving).call(
      ClusterService.memberRemove,
      { ID: id },
      bounded(),
    );
  }

  async moveLeader({ ordinal = 0 }: PodMember, to: PodMember): Promise<void> {
    await this.#client(ordinal).call(MaintenanceService.moveLeader, { targetID: to.id }, bounded());
  }

  /** The next call reads the certificate and the password again. */
  disconnect(): void {
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }

  #client(ordinal: number): Client {
    return this.#clients.getOrInsertComputed(
      ordinal,
      () => new Client(this.#clientOptions(ordinal)),
    );
  }

  #clientOptions(ordinal: number): ClientOptions {
    const { clientUrls, tlsDir, passwordFile } = this.#options;
    this.#login = rootLogin(passwordFile);
    const endpoints = clientUrls.slice(ordinal, ordinal + 1);
    const plain = { endpoints, ...(this.#login && { login: this.#login }) };
    if (tlsDir === "") return plain;
    const read = (name: string): Uint8Array => readFileSync(join(tlsDir, name));
    const tls = { authorities: read("ca.crt"), certificate: read("tls.crt"), key: read("tls.key") };
    return { ...plain, tls };
  }
}
