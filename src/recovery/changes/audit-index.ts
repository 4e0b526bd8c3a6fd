// SPDX-License-Identifier: Apache-2.0
//
// The successful writes in audit logs, of kube-apiserver and of etcdx, ready to be looked up.

import { type AuditRecord, parseRecord } from "../../core/audit/index.ts";
import type { ObjectAddress } from "../../kubernetes/kinds.ts";

/** Each takes about 200 bytes. */
export const REQUESTS_MAX = 2_000_000;

/** Most lines are reads, which need no parsing. */
const IS_WRITE = /"(verb|op)": ?"(create|update|patch|delete|deletecollection|put)"/;
/** These resources are routine, or are not stored. */
const IGNORED = /^(leases|events|\w+reviews)$/;
/** What a request to each subresource does. The others write only the status, or nothing. */
const SUBRESOURCES = new Map<string, ApiRequest["effect"]>([
  ["eviction", "deleted"],
  ...["scale", "binding", "resize", "approval", "ephemeralcontainers"].map(
    (name) => [name, "changed"] as const,
  ),
]);

export interface Requester {
  readonly user: string;
  /** The program that has sent the request; empty if it is not known. */
  readonly agent: string;
}

export interface ApiRequest {
  readonly requester: Requester;
  readonly effect: "created" | "changed" | "deleted";
  readonly group: string;
  /** By the clock of its API server. */
  readonly startMs: number;
  readonly endMs: number;
  /** That of its response, if the log has responses; otherwise 0. */
  readonly revision: number;
  /** Whether it may have deleted any number of objects. */
  readonly isOfCollection: boolean;
}

/** The requests of one file, and so of one API server's clock. */
export interface ApiLog {
  /** By `requestKey`, in the order of their ends. */
  readonly requests: Map<string, ApiRequest[]>;
}

/** The name is empty for a collection, and for an object whose name the API server has generated. */
export function requestKey({ resource, namespace, name }: Omit<ObjectAddress, "group">): string {
  return `${resource}/${resource === "namespaces" ? "" : namespace}/${name}`;
}

/** The fields of `audit.k8s.io/v1` that are read. */
interface ApiEvent {
  readonly stage?: string;
  readonly verb?: string;
  readonly requestURI?: string;
  readonly userAgent?: string;
  readonly user?: { readonly username?: string };
  readonly impersonatedUser?: { readonly username?: string };
  readonly objectRef?: Readonly<Record<string, string | undefined>>;
  readonly responseStatus?: { readonly code?: number };
  readonly responseObject?: { readonly metadata?: Readonly<Record<string, string | undefined>> };
  readonly requestReceivedTimestamp?: string;
  readonly stageTimestamp?: string;
}

export class AuditIndex {
  readonly apiLogs: ApiLog[] = [];
  /** Of etcdx, by their revision. A restore can repeat revisions, and a transaction has several records. */
  readonly records = new Map<number, (Pick<AuditRecord, "keys"> & { requester: Requester })[]>();
  size = 0;
  readonly #sinceMs: number;
  /** Most requests share a few of them. */
  readonly #requesters = new Map<string, Requester>();

  /** @param sinceMs earlier requests are not kept */
  constructor(sinceMs = 0) {
    this.#sinceMs = sinceMs;
  }

  /** Returns what takes the lines of one file, and what ends it. */
  beginFile(): { add(line: string): void; end(): void } {
    const log: ApiLog = { requests: new Map() };
    return {
      add: (line) => {
        if (!IS_WRITE.test(line)) return;
        if (line.includes('"requestReceivedTimestamp"')) this.#addEvent(log, line);
        else this.#addRecord(parseRecord(line));
      },
      end: () => {
        for (const requests of log.requests.values()) requests.sort((a, b) => a.endMs - b.endMs);
        if (log.requests.size > 0) this.apiLogs.push(log);
      },
    };
  }

  #requester(user: string, agent: string): Requester {
    return this.#requesters.getOrInsert(`${agent} ${user}`, { user, agent });
  }

  #addRecord(record: AuditRecord | undefined): void {
    const { revision, result, deleted, user, certificate } = record?.fields ?? {};
    const name = user || certificate;
    // A delete of no key has the revision of the write before it.
    if (record === undefined || result !== "ok" || deleted === 0) return;
    if (typeof name !== "string" || record.unixMs < this.#sinceMs) return;
    const kept = { keys: record.keys, requester: this.#requester(name, "") };
    this.records.getOrInsert(Number(revision), []).push(kept);
    this.size++;
  }

  #addEvent(log: ApiLog, line: string): void {
    const event = parsed(line);
    const { resource = "", namespace = "", apiGroup: group = "", name } = event.objectRef ?? {};
    const [effect, user] = [effectOf(event), userOf(event)];
    const startMs = Date.parse(event.requestReceivedTimestamp ?? "");
    const endMs = Date.parse(event.stageTimestamp ?? "");
    if (!effect || !user || IGNORED.test(resource) || !(endMs >= this.#sinceMs)) return;
    const { metadata } = event.responseObject ?? {};
    const isOfCollection = event.verb === "deletecollection";
    // The response to a delete may have the revision before it.
    const revision = effect === "deleted" ? 0 : Number(metadata?.["resourceVersion"]) || 0;
    const requester = this.#requester(user, agentOf(String(event.userAgent ?? "")));
    const key = requestKey({ resource, namespace, name: name ?? metadata?.["name"] ?? "" });
    const request = { requester, effect, group, startMs, endMs, revision, isOfCollection };
    log.requests.getOrInsert(key, []).push(request);
    this.size++;
  }
}

/** A line that was cut short has no fields. */
function parsed(line: string): ApiEvent {
  try {
    return Object(JSON.parse(line));
  } catch {
    return {};
  }
}

function effectOf(event: ApiEvent): ApiRequest["effect"] | undefined {
  const { stage, verb, requestURI, objectRef, responseStatus } = event;
  const code = responseStatus?.code ?? 0;
  const isDryRun = /[?&]dryRun=/.test(String(requestURI));
  if (stage !== "ResponseComplete" || code < 200 || code > 299 || isDryRun) return undefined;
  const subresource = objectRef?.["subresource"];
  if (subresource) return SUBRESOURCES.get(subresource);
  if (verb === "delete" || verb === "deletecollection") return "deleted";
  // A server-side apply creates with the verb `patch`.
  if (verb === "create" || code === 201) return "created";
  return verb === "update" || verb === "patch" ? "changed" : undefined;
}

function userOf({ user, impersonatedUser }: ApiEvent): string | undefined {
  const names = [user?.username, impersonatedUser?.username];
  return names.filter((name) => typeof name === "string").join(" as ") || undefined;
}

/** `kubectl/v1.34.0 (linux/amd64)` is `kubectl`. */
function agentOf(userAgent: string): string {
  return (/^[^/ ]*/.exec(userAgent)?.[0] ?? "").replace(/^Helm$/, "helm");
}
