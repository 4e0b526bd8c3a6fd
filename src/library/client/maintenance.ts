// SPDX-License-Identifier: Apache-2.0

import {
  ClusterService,
  KVService,
  MaintenanceService,
  SnapshotResponse,
} from "../../api/gen/etcdserverpb.ts";
import { aCount, aString, check } from "./arguments.ts";
import type { Calls, Limits } from "./calls.ts";
import { explained } from "./errors.ts";

/** A member of the cluster. */
export interface MemberEntry {
  /** The member ID. */
  readonly id: bigint;
  /** Empty until the member has started. */
  readonly name: string;
  /** The advertised client URLs. */
  readonly clientUrls: readonly string[];
  /** The advertised peer URLs. */
  readonly peerUrls: readonly string[];
  /** Whether it is a non-voting member. */
  readonly isLearner: boolean;
}

/** The status of one member. */
export interface MemberStatus {
  /** The endpoint that was asked. */
  readonly endpoint: string;
  /** The member ID. */
  readonly id: bigint;
  /** The etcd version of the server. */
  readonly version: string;
  /** Whether the member is the leader. */
  readonly isLeader: boolean;
  /** The member's current revision. */
  readonly revision: number;
  /** The size of the database in bytes. */
  readonly size: number;
  /** The size without the free space that `defragment` would release. */
  readonly sizeInUse: number;
  /** Active alarms and other errors that the member reports. */
  readonly errors: readonly string[];
}

/** Cluster maintenance. */
export class Maintenance {
  readonly #calls: Calls;
  readonly #callsTo: (endpoint: string) => Calls;

  /**
   * @param callsTo a separate client for an endpoint, which has to be closed
   * @internal
   */
  constructor(calls: Calls, callsTo: (endpoint: string) => Calls) {
    this.#calls = calls;
    this.#callsTo = callsTo;
  }

  /** Lists the members of the cluster. */
  async members(limits?: Limits): Promise<MemberEntry[]> {
    const { members } = await this.#calls.read(ClusterService.memberList, {}, limits);
    return members.map(({ ID, name, clientURLs, peerURLs, isLearner }) => {
      return { id: ID, name, clientUrls: clientURLs, peerUrls: peerURLs, isLearner };
    });
  }

  /** The status of the member at an endpoint. It does not need quorum. */
  async status(endpoint: string, limits: Limits = {}): Promise<MemberStatus> {
    return this.#ask(endpoint, async (calls) => {
      const answer = await calls.run(limits, ({ metadata: _, ...how }) =>
        calls.client.call(MaintenanceService.status, {}, { ...how, repeatable: true }),
      );
      const { header, leader, version, errors, dbSize: size, dbSizeInUse: sizeInUse } = answer;
      const { memberId: id = 0n, revision = 0 } = header ?? {};
      return { endpoint, id, version, isLeader: id === leader, revision, size, sizeInUse, errors };
    });
  }

  async #ask<T>(endpoint: string, work: (calls: Calls) => Promise<T>): Promise<T> {
    check("the endpoint", endpoint, aString);
    const calls = this.#callsTo(endpoint);
    try {
      return await work(calls);
    } finally {
      calls.client.close();
    }
  }

  /** Discards the history before a revision. */
  async compact(revision: number, limits?: Limits): Promise<void> {
    check("the revision", revision, aCount);
    await this.#calls.write(KVService.compact, { revision }, limits);
  }

  /** Returns free space in a member's database to the file system. No timeout by default. */
  async defragment(endpoint: string, limits: Limits = { timeoutMs: Infinity }): Promise<void> {
    await this.#ask(endpoint, (calls) => calls.write(MaintenanceService.defragment, {}, limits));
  }

  /** Streams a snapshot file for `etcdutl snapshot restore`. */
  async *snapshot(limits: Limits = {}): AsyncGenerator<Uint8Array> {
    const { signal } = limits;
    const connection = await this.#calls.run(limits, (how) => this.#calls.client.connected(how));
    const { path, request } = MaintenanceService.snapshot;
    const stream = connection.serverStream(path, request.encode({}), signal ? { signal } : {});
    try {
      for await (const message of stream) yield SnapshotResponse.decode(message).blob;
    } catch (error) {
      throw explained(error, signal);
    } finally {
      stream.cancel();
    }
  }
}
