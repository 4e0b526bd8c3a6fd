// SPDX-License-Identifier: Apache-2.0

import { ClusterService, MaintenanceService } from "../../api/gen/etcdserverpb.ts";
import { GrpcCode } from "../../api/rpc-errors.ts";
import { diagnose } from "../../cli/failures/diagnosis.ts";
import { failureAdvice, failureText } from "../../cli/failures/failure-text.ts";
import { Client, type ClientOptions, parseEndpoint, RpcError } from "../../client/index.ts";
import type { Access, MemberAccess } from "../access.ts";
import type { ClusterState } from "./cluster-state.ts";
import { divergedMembers } from "./divergence.ts";
import { MetricsReader } from "./metrics-reader.ts";

/** Time limit for a member's status, and the same for a member that did not answer before. */
const WAIT_MS = 2000;
const WAIT_AGAIN_MS = 1000;
/** Maximum duration of a round; later answers count for the next. */
const ROUND_MS = 300;
const DIAGNOSIS_MS = 500;
/** A deadline that is missed by more than this was missed by this process. */
const STOPPED_MS = 500;
const METRICS_EVERY_MS = 5000;
const COMPARE_EVERY_MS = 600_000;
// Rates need two readings: the second comes soon, so that the charts start at once.
const FIRST_METRICS_MS = 900;

/** One possible address of a member. */
interface Address {
  readonly endpoint: string;
  readonly client: Client;
  /** The last member that answered there. */
  id: bigint | undefined;
  isUp: boolean;
  isAsked: boolean;
}

/**
 * Polls the members. An endpoint belongs to the member whose ID it returns, whatever that member
 * advertises; advertised addresses are tried for members without an endpoint. No request makes the
 * cluster write.
 */
export class Poll {
  readonly #state: ClusterState;
  readonly #options: ClientOptions;
  readonly #seed: Client;
  readonly #given: readonly Address[];
  /** By `host:port`. */
  readonly #addresses = new Map<string, Address>();
  readonly #metrics: MetricsReader;
  #compared = { names: "", atMs: 0, isRunning: false };
  readonly #compares: boolean;
  #readings = 0;
  #readAtMs = Number.NEGATIVE_INFINITY;

  /**
   * @param compares whether to compare the hashes of the members
   * @throws {ClientOptionsError} without endpoints
   */
  constructor(state: ClusterState, options: ClientOptions, { compares = true } = {}) {
    this.#compares = compares;
    this.#state = state;
    this.#options = options;
    this.#seed = new Client(options);
    this.#metrics = new MetricsReader(options.tls);
    this.#given = options.endpoints.map((endpoint) => this.#address(endpoint));
  }

  /** A client of a member that answers, or else of the given endpoints. */
  get client(): Client {
    const up = [...this.#addresses.values()].find(({ isUp }) => isUp);
    return up?.client ?? this.#seed;
  }

  /** Calls any member that answers. */
  readonly call: Client["call"] = (method, request, options) =>
    this.client.call(method, request, options);

  /** A client of all members that answer; the caller closes it. */
  readonly connect: Access["connect"] = (adjust = (options) => options) => {
    const up = [...this.#addresses.values()].filter(({ isUp }) => isUp);
    const endpoints = up.length === 0 ? this.#options.endpoints : up.map((one) => one.endpoint);
    return new Client(adjust({ ...this.#options, endpoints }));
  };

  /** A client of only that member; undefined while it does not answer. */
  clientOf(id: bigint): Client | undefined {
    return this.#reaching(id)?.client;
  }

  /** The members that answer, to be called one by one. */
  members(): readonly MemberAccess[] {
    return this.#state.members.flatMap(({ id, name }) => {
      const client = this.clientOf(id);
      return client === undefined ? [] : [{ name, call: client.call.bind(client) }];
    });
  }

  /**
   * One round of requests. With `isPatient` it lasts until every one was answered or has failed.
   */
  async round({ isPatient = false } = {}): Promise<void> {
    const asked = this.#askAll();
    await (isPatient ? asked : Promise.race([asked, pause(ROUND_MS)]));
    const measured = this.#measure();
    const compared = this.#compares ? this.#compare() : undefined;
    if (isPatient) await Promise.all([measured, compared]);
    this.#state.settle(Date.now());
  }

  async #askAll(): Promise<void> {
    const listed = this.#list();
    // The first member list identifies the members behind the other answers.
    if (this.#state.members.length === 0) await listed;
    const addresses = this.#wanted().filter((address) => !address.isAsked);
    await Promise.all([listed, ...addresses.map((address) => this.#ask(address))]);
  }

  close(): void {
    this.#seed.close();
    this.#metrics.close();
    for (const { client } of this.#addresses.values()) client.close();
  }

  /** The given addresses, those that answer, and all addresses of unreachable members. */
  #wanted(): Address[] {
    const up = [...this.#addresses.values()].filter(({ isUp }) => isUp);
    const missing = this.#state.members.filter(({ id }) => this.#reaching(id) === undefined);
    const tried = missing.flatMap(({ urls }) => urls.map((url) => this.#address(url)));
    return [...new Set([...this.#given, ...up, ...tried])];
  }

  #reaching(id: bigint): Address | undefined {
    return [...this.#addresses.values()].find((address) => address.isUp && address.id === id);
  }

  #address(endpoint: string): Address {
    const key = parseEndpoint(endpoint).address;
    const known = this.#addresses.get(key);
    if (known !== undefined) return known;
    const client = new Client({ ...this.#options, endpoints: [endpoint] });
    const made = { endpoint, client, id: undefined, isUp: false, isAsked: false };
    this.#addresses.set(key, made);
    return made;
  }

  async #list(): Promise<void> {
    try {
      const options = { deadlineMs: Date.now() + WAIT_MS, repeatable: true };
      // The member's own status, without a request to the others.
      const request = { linearizable: false };
      const { members } = await this.client.call(ClusterService.memberList, request, options);
      this.#state.list(members, Date.now());
    } catch (error) {
      if (this.#state.members.length > 0) return;
      const { advice } = isRefusal(error)
        ? { advice: failureAdvice(error) }
        : await diagnose(this.#options, DIAGNOSIS_MS);
      if (this.#state.members.length === 0) this.#state.problem = advice ?? failureText(error);
    }
  }

  async #ask(address: Address): Promise<void> {
    address.isAsked = true;
    const isLost = address.id !== undefined && !address.isUp;
    const deadlineMs = Date.now() + (isLost ? WAIT_AGAIN_MS : WAIT_MS);
    try {
      // The first call includes connecting, so it does not measure the member's latency.
      if (!address.isUp) await address.client.call(MaintenanceService.status, {}, { deadlineMs });
      const startMs = performance.now();
      const status = await address.client.call(MaintenanceService.status, {}, { deadlineMs });
      const answerMs = performance.now() - startMs;
      address.isUp = true;
      address.id = status.header?.memberId ?? 0n;
      this.#state.answered(address.id, status, answerMs, Date.now());
      this.#lose(address, "another member responds at its address");
    } catch (error) {
      if (isRefusal(error)) return this.#state.refused(failureAdvice(error));
      // This process was stopped meanwhile, and has not heard the answer.
      if (Date.now() > deadlineMs + STOPPED_MS) return;
      address.isUp = false;
      this.#lose(address, failureText(error));
    } finally {
      address.isAsked = false;
    }
  }

  /** Marks the members expected at an address as failed, unless they answer at another. */
  #lose(address: Address, problem: string): void {
    const expected = this.#state.members.filter(
      ({ id, urls }) => id === address.id || urls.some((url) => this.#address(url) === address),
    );
    for (const { id } of expected) {
      if (this.#reaching(id) === undefined) this.#state.failed(id, problem, Date.now());
    }
  }

  /** Compares the members' data when that is due, and whenever another member responds. */
  async #compare(): Promise<void> {
    const members = this.members();
    const names = members.map(({ name }) => name).join();
    const nowMs = performance.now();
    const { names: before, atMs, isRunning } = this.#compared;
    if (isRunning || (names === before && nowMs - atMs < COMPARE_EVERY_MS)) return;
    this.#compared = { names, atMs: nowMs, isRunning: true };
    this.#state.compared(await divergedMembers(members), Date.now());
    this.#compared.isRunning = false;
  }

  /** Reads the members' metrics if they are due. */
  async #measure(): Promise<void> {
    const pauseMs = this.#readings === 1 ? FIRST_METRICS_MS : METRICS_EVERY_MS;
    const nowMs = performance.now();
    if (nowMs - this.#readAtMs < pauseMs) return;
    this.#readAtMs = nowMs;
    this.#readings++;
    await Promise.all(
      this.#state.members.map(async ({ id }) => {
        const endpoint = this.#reaching(id)?.endpoint;
        const metrics = endpoint === undefined ? undefined : await this.#metrics.read(endpoint);
        if (metrics !== undefined) this.#state.measured(id, metrics, Date.now());
      }),
    );
    this.#state.history.add(this.#state.members, this.#state.revision, Date.now());
  }
}

/** Whether a member has answered that this caller may not know. */
function isRefusal(error: unknown): boolean {
  return error instanceof RpcError && error.isEtcdError && REFUSALS.has(error.code);
}

const REFUSALS: ReadonlySet<number> = new Set([
  GrpcCode.invalidArgument,
  GrpcCode.unauthenticated,
  GrpcCode.permissionDenied,
]);

function pause(ms: number): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  setTimeout(resolve, ms);
  return promise;
}
