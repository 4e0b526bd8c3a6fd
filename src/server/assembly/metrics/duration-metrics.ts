// SPDX-License-Identifier: Apache-2.0

import type { ApplyResult, Request } from "../../../core/apply/index.ts";
import type { MaintenanceTimes, ReadType } from "../../grpc/index.ts";
import type { Histogram, MetricRegistry } from "../../telemetry/index.ts";

/** Histograms by name and outcome, each made when it is first needed. */
class Outcomes {
  readonly #create: (name: string, isOk: "true" | "false") => Histogram;
  readonly #succeeded = new Map<string, Histogram>();
  readonly #failed = new Map<string, Histogram>();

  constructor(create: (name: string, isOk: "true" | "false") => Histogram) {
    this.#create = create;
  }

  observe(name: string, isOk: boolean, tookMs: number): void {
    const known = isOk ? this.#succeeded : this.#failed;
    let histogram = known.get(name);
    if (histogram === undefined) {
      histogram = this.#create(name, isOk ? "true" : "false");
      known.set(name, histogram);
    }
    histogram.observe(tookMs / 1000);
  }
}

/** How long requests took to apply, by kind; a compaction that came too late counts as done. */
export function applyTimes(
  registry: MetricRegistry,
): (request: Request, result: ApplyResult, tookMs: number) => void {
  const family = registry.labeledHistogram("etcd_server_apply_duration_seconds");
  // etcd has no name for requests for the authentication status.
  const outcomes = new Outcomes((kind, isOk) =>
    family.child("v3", kind === "authStatus" ? "unknown" : nameOf(kind), isOk),
  );
  return ({ kind }, result, tookMs) => {
    const isOk = result.kind !== "error" || result.error === "compacted";
    outcomes.observe(kind, isOk, tookMs);
  };
}

export interface RequestTimes {
  /** From the arrival of a read to its answer. */
  readonly read: (type: ReadType, isOk: boolean, tookMs: number) => void;
  /** From any proposal to its result, which may be a refusal by the applier. */
  readonly proposed: (kind: Request["kind"], isServed: boolean, tookMs: number) => void;
}

/** Measures the duration of requests. */
export function requestTimes(registry: MetricRegistry): RequestTimes {
  const family = registry.labeledHistogram("etcd_server_request_duration_seconds");
  const reads = new Outcomes((type, isOk) => family.child(type, isOk));
  const proposals = new Outcomes((kind, isServed) => family.child(nameOf(kind), isServed));
  return {
    read: (type, isOk, tookMs) => reads.observe(type, isOk, tookMs),
    proposed: (kind, isServed, tookMs) => {
      // etcd does not count these as requests.
      if (kind !== "memberChange") proposals.observe(kind, isServed, tookMs);
    },
  };
}

/** `leaseGrant` is `LeaseGrant` in metrics. */
function nameOf(kind: string): string {
  return `${kind.charAt(0).toUpperCase()}${kind.slice(1)}`;
}

/** How long the key space took for a range, from its first key read to its last. */
export function rangeTimes(registry: MetricRegistry): (isOk: boolean, tookMs: number) => void {
  const family = registry.labeledHistogram("etcd_server_range_duration_seconds");
  const outcomes = new Outcomes((_, isOk) => family.child(isOk));
  return (isOk, tookMs) => outcomes.observe("range", isOk, tookMs);
}

/** How long the work of Maintenance took, and whether a defragmentation is under way. */
export function maintenanceTimes(registry: MetricRegistry): MaintenanceTimes {
  const defragmentation = registry.histogram("etcd_disk_backend_defrag_duration_seconds");
  const inFlight = registry.gauge("etcd_disk_defrag_inflight");
  const hash = registry.histogram("etcd_mvcc_hash_duration_seconds");
  const hashRevision = registry.histogram("etcd_mvcc_hash_rev_duration_seconds");
  return {
    defragmenting: (count) => inFlight.set(count > 0 ? 1 : 0),
    defragmented: (tookMs) => defragmentation.observe(tookMs / 1000),
    hashed: (tookMs) => hash.observe(tookMs / 1000),
    hashedRevision: (tookMs) => hashRevision.observe(tookMs / 1000),
  };
}
