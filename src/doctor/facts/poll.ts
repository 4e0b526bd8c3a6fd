// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import {
  ClusterService,
  MaintenanceService,
  type StatusResponse,
} from "../../api/gen/etcdserverpb.ts";
import { GrpcCode } from "../../api/rpc-errors.ts";
import { withoutCredentials } from "../../base/bucket-url.ts";
import { escapeForScreen } from "../../base/terminal-text.ts";
import { diagnose } from "../../cli/failures/diagnosis.ts";
import { failureAdvice, failureText, isTimeout } from "../../client/failure-text.ts";
import { Client, type ClientOptions, parseEndpoint, RpcError } from "../../client/index.ts";
import type { EndpointFacts } from "../diagnosis/index.ts";
import type { ClusterState } from "./cluster-state.ts";
import { compareMembers, type HashLimits } from "./divergence.ts";
import { isObserver, type MemberAccess, type MemberState } from "./member-state.ts";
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
const PROXY = "the endpoint is a gRPC proxy, which hides the members: name their client URLs";

/**
 * One possible address of a member. It is in one of these states, and each request can lead to any
 * but the first:
 *
 * - new: it has neither `status` nor `problem`;
 * - up: `status` has this cluster's ID, and names the member that the address reaches;
 * - foreign: `status` has another cluster's ID;
 * - failed: it has only `problem`.
 *
 * A server that refuses the caller's credentials sets `problem`, and leaves `status` and the members
 * as they were. Invariant: a member `hasAnswered` exactly while an address that is up reaches it.
 */
interface Address {
  readonly endpoint: string;
  readonly client: Client;
  status: StatusResponse | undefined;
  problem: string;
  failure?: EndpointFacts["failure"];
  /** See `EndpointFacts`. */
  behind?: Address | undefined;
  /** Whether a request is in flight; there is at most one. */
  isAsked: boolean;
}

export interface PollOptions {
  /** URLs that serve `/metrics`, besides the members' client ports. */
  readonly metricsEndpoints: readonly string[];
  /** Undefined if the members' data is not to be compared. */
  readonly hashLimits: HashLimits | undefined;
}

/**
 * Polls the members. A response belongs to the cluster and the member whose IDs it carries, whatever
 * address it came from. No request makes the cluster write.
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
  readonly #polling: PollOptions;
  #readings = 0;
  #readAtMs = Number.NEGATIVE_INFINITY;

  /** @throws {ClientOptionsError} without endpoints */
  constructor(state: ClusterState, options: ClientOptions, polling: PollOptions) {
    this.#polling = polling;
    this.#state = state;
    this.#options = options;
    this.#seed = new Client(options);
    this.#metrics = new MetricsReader(options.tls);
    this.#given = options.endpoints.map((endpoint) => this.#address(endpoint));
  }

  /** A client of a member that answers, or else of the given endpoints. */
  get client(): Client {
    return this.#serving[0]?.client ?? this.#seed;
  }

  /** The addresses that are up, without those of observers. */
  get #serving(): Address[] {
    const ids = this.#state.members.filter(isObserver).map(({ id }) => id);
    return this.#up.filter(({ status }) => !ids.includes(status?.header?.memberId ?? 0n));
  }

  /** The addresses at which this cluster responds. */
  get #up(): Address[] {
    const { clusterId } = this.#state;
    return [...this.#addresses.values()].filter(
      ({ status }) => status !== undefined && status.header?.clusterId === clusterId,
    );
  }

  /** Calls any member that answers. */
  readonly call: Client["call"] = (method, request, options) =>
    this.client.call(method, request, options);

  /** A client of all members that answer; the caller closes it. */
  readonly connect = (adjust = (options: ClientOptions) => options): Client => {
    const up = this.#serving;
    const endpoints = up.length === 0 ? this.#options.endpoints : up.map((one) => one.endpoint);
    return new Client(adjust({ ...this.#options, endpoints }));
  };

  /** A client of only that member; undefined while it does not answer. */
  clientOf(id: bigint): Client | undefined {
    return this.#reaching(id)?.client;
  }

  /** The members that answer, except observers, to be called one by one. */
  members(): readonly MemberAccess[] {
    const members = this.#state.members.filter((member) => !isObserver(member));
    return members.flatMap((member) => {
      const address = this.#reaching(member.id);
      if (address === undefined) return [];
      const { client } = address;
      return [{ name: member.name, call: client.call.bind(client) }];
    });
  }

  /**
   * One round of requests. With `isPatient` it lasts until every one was answered or has failed.
   */
  async round({ isPatient = false } = {}): Promise<void> {
    const asked = this.#askAll();
    await (isPatient ? asked : Promise.race([asked, delay(ROUND_MS)]));
    const measured = this.#measure();
    const compared = this.#compare();
    if (isPatient) await Promise.all([measured, compared]);
    this.#state.endpoints = this.#wanted().flatMap((one) => this.#factsOf(one));
    this.#state.settle(Date.now());
  }

  #factsOf(address: Address): EndpointFacts | [] {
    const { status, problem, failure, behind } = address;
    if (status === undefined && problem === "") return [];
    const advertiser = this.#state.members.find((member) => this.#advertises(member, address));
    return {
      url: urlOf(address),
      isGiven: this.#given.includes(address),
      advertiser: advertiser?.id.toString(16),
      problem: withoutCredentials(problem),
      failure,
      clusterId: status?.header?.clusterId.toString(16),
      memberId: status?.header?.memberId.toString(16),
      leader: status?.leader ? status.leader.toString(16) : undefined,
      behind: status && behind && urlOf(behind),
    };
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

  /**
   * The given addresses, those that answer, and those of unreachable members. With fewer endpoints
   * than members, one may be a load balancer, so every member's own address is tried.
   */
  #wanted(): Address[] {
    const { members } = this.#state;
    const isTried = (member: MemberState): boolean => {
      const address = this.#reaching(member.id);
      return (
        !address || (this.#given.length < members.length && !this.#advertises(member, address))
      );
    };
    const tried = members
      .filter(isTried)
      .flatMap(({ urls }) => urls.map((url) => this.#address(url)));
    return [...new Set([...this.#given, ...this.#up, ...tried])];
  }

  #advertises({ urls }: MemberState, address: Address): boolean {
    return urls.some((url) => this.#address(url) === address);
  }

  /** The member's own address comes first: at another, the next connection may reach another member. */
  #reaching(id: bigint): Address | undefined {
    const all = this.#up.filter(({ status }) => status?.header?.memberId === id);
    const member = this.#state.members.find((one) => one.id === id);
    return all.find((address) => member && this.#advertises(member, address)) ?? all[0];
  }

  #address(endpoint: string): Address {
    const key = parseEndpoint(endpoint).address;
    const known = this.#addresses.get(key);
    if (known !== undefined) return known;
    const client = new Client({ ...this.#options, endpoints: [endpoint] });
    const made = { endpoint, client, status: undefined, problem: "", isAsked: false };
    this.#addresses.set(key, made);
    return made;
  }

  async #list(): Promise<void> {
    try {
      const options = { deadlineMs: Date.now() + WAIT_MS, repeatable: true };
      // The member's own status, without a request to the others.
      const request = { linearizable: false };
      const { header, members } = await this.call(ClusterService.memberList, request, options);
      if (!header?.clusterId) {
        // A gRPC proxy lists only itself.
        if (this.#state.members.length === 0) this.#state.problem = PROXY;
        return;
      }
      this.#state.clusterId = header.clusterId;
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
    const deadlineMs = Date.now() + (address.problem === "" ? WAIT_MS : WAIT_AGAIN_MS);
    const before = this.#up.includes(address) ? address.status?.header?.memberId : undefined;
    try {
      // The first call includes connecting, so it does not measure the member's latency.
      if (!address.status) await address.client.call(MaintenanceService.status, {}, { deadlineMs });
      const earlier = new Map(this.#up.map((one) => [one, one.status?.header]));
      const startMs = performance.now();
      const status = await address.client.call(MaintenanceService.status, {}, { deadlineMs });
      const answerMs = performance.now() - startMs;
      const behind = aheadOf(address, status.header, earlier);
      Object.assign(address, { status, problem: "", failure: undefined, behind });
      if (!this.#up.includes(address))
        return this.#lose(address, before, "another cluster responds at its address");
      this.#state.answered(status.header?.memberId ?? 0n, status, answerMs, Date.now());
      if (before !== undefined && !this.#reaching(before)) this.#state.replaced(before);
      this.#lose(address, undefined, "another member responds at its address");
    } catch (error) {
      if (isRefusal(error)) {
        Object.assign(address, { problem: failureAdvice(error), failure: "rejection" });
        return this.#state.refused(address.problem);
      }
      // This process was stopped meanwhile, and has not heard the answer.
      if (Date.now() > deadlineMs + STOPPED_MS) return;
      const failure = isTimeout(error) ? "timeout" : isRejection(error) ? "rejection" : undefined;
      Object.assign(address, { status: undefined, problem: failureText(error), failure });
      this.#lose(address, before, address.problem);
    } finally {
      address.isAsked = false;
    }
  }

  /** Marks as failed who advertises an address or was there `before`, unless it answers at another. */
  #lose(address: Address, before: bigint | undefined, problem: string): void {
    // A load balancer can be the advertised address of several members.
    const isExpected = this.#given.includes(address) && !this.#up.includes(address);
    for (const member of this.#state.members) {
      if ((member.id === before || this.#advertises(member, address)) && !this.#reaching(member.id))
        this.#state.failed(member.id, problem, Date.now(), isExpected);
    }
  }

  /** Compares the members' data when that is due, and whenever another member responds. */
  async #compare(): Promise<void> {
    const { hashLimits } = this.#polling;
    if (hashLimits === undefined) return;
    const members = this.members();
    const names = members.map(({ name }) => name).join();
    const nowMs = performance.now();
    const { names: before, atMs, isRunning } = this.#compared;
    if (isRunning || (names === before && nowMs - atMs < COMPARE_EVERY_MS)) return;
    this.#compared = { names, atMs: nowMs, isRunning: true };
    this.#state.compared(await compareMembers(members, hashLimits), Date.now());
    this.#compared.isRunning = false;
  }

  /** Reads the members' metrics if they are due. */
  async #measure(): Promise<void> {
    const pauseMs = this.#readings === 1 ? FIRST_METRICS_MS : METRICS_EVERY_MS;
    const nowMs = performance.now();
    if (nowMs - this.#readAtMs < pauseMs) return;
    this.#readAtMs = nowMs;
    this.#readings++;
    const own = this.#state.members.flatMap(({ id }) => this.#reaching(id)?.endpoint ?? []);
    const readings = await Promise.all(
      [...own, ...this.#polling.metricsEndpoints].map(async (url) => {
        const metrics = await this.#metrics.read(url);
        return metrics?.memberId === undefined
          ? []
          : { id: metrics.memberId, metrics, atMs: Date.now() };
      }),
    );
    // Rates need readings that are apart, so a member that was read twice counts once.
    const byId = new Map(readings.flat().map((reading) => [reading.id, reading]));
    for (const { id, metrics, atMs } of byId.values()) this.#state.measured(id, metrics, atMs);
    this.#state.history.add(this.#state.members, this.#state.revision, Date.now());
  }
}

const urlOf = ({ endpoint }: Address): string => withoutCredentials(escapeForScreen(endpoint));

/**
 * The revision of one server never falls, so another address that has reported a higher one for the same
 * member leads to another server. Only a restart can lower it, which the address's own last response shows.
 */
function aheadOf(
  address: Address,
  now: StatusResponse["header"],
  earlier: ReadonlyMap<Address, StatusResponse["header"]>,
): Address | undefined {
  const own = earlier.get(address);
  if (!now || own?.memberId !== now.memberId || own.revision > now.revision) return undefined;
  return [...earlier].find(
    ([, other]) => other?.memberId === now.memberId && other.revision > now.revision,
  )?.[0];
}

const isRejection = (error: unknown): error is RpcError =>
  error instanceof RpcError && error.isEtcdError;
/** Whether a member has answered that this caller may not know. */
const isRefusal = (error: unknown): boolean => isRejection(error) && REFUSALS.has(error.code);

const REFUSALS: ReadonlySet<number> = new Set([
  GrpcCode.invalidArgument,
  GrpcCode.unauthenticated,
  GrpcCode.permissionDenied,
]);
