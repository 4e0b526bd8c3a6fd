// SPDX-License-Identifier: Apache-2.0

import { invariant } from "../../base/invariant.ts";
import type { MetricSpec } from "./metric-spec.ts";
import { engineMetrics } from "./metric-table-engine.ts";
import { runtimeMetrics } from "./metric-table-runtime.ts";
import { serverMetrics } from "./metric-table-server.ts";
import { formatFamily, type Sample } from "./metric-text.ts";

/** All metrics that this server may expose, under the names of etcd 3.7, or `etcdx_`. */
export const metricTable = { ...serverMetrics, ...engineMetrics, ...runtimeMetrics } as const;

/** A number that only increases. Hot paths may write the field directly. */
export class Counter {
  value = 0;
  inc(by = 1): void {
    this.value += by;
  }
}

/** A number that goes up and down. */
export class Gauge {
  value = 0;
  set(value: number): void {
    this.value = value;
  }
}

/** Counts observations by size. `observe` costs a binary search and two additions. */
export class Histogram {
  readonly bounds: readonly number[];
  /** Observations per bucket, not cumulative; the last one is above all bounds. */
  readonly counts: Float64Array;
  sum = 0;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.counts = new Float64Array(bounds.length + 1);
  }

  observe(value: number): void {
    this.observeMany(value, 1);
  }

  /** Records several observations of one value. */
  observeMany(value: number, times: number): void {
    const { bounds } = this;
    let low = 0;
    let high = bounds.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (value <= (bounds[middle] ?? 0)) high = middle;
      else low = middle + 1;
    }
    this.counts[low] = (this.counts[low] ?? 0) + times;
    this.sum += value * times;
  }
}

/** Children of a labelled metric, created on first use. Callers on hot paths keep the child. */
export interface Labeled<N extends MetricName, Child> {
  child(...values: LabelValues<N>): Child;
  /** Deletes the children that have this value in any label. */
  delete(value: string): void;
}

type Owned = Counter | Gauge | Histogram;
type Emit<N extends MetricName> = (value: number, ...labels: LabelValues<N>) => void;
/** Adds the samples of one metric, in any order. */
type Source = (add: (sample: Sample) => void) => void;

/** Children of one labelled metric; never use it for a label that clients can choose. */
export const LABEL_COMBINATIONS_MAX = 10_000;

/**
 * The metrics of one server. A metric appears when it is owned (its object is held and updated), or
 * collected (a function returns its value during a scrape). Engines keep plain numbers and do not
 * depend on this.
 */
export class MetricRegistry {
  /** Fetches the values that `format` cannot read at once. It must end soon, and never fail. */
  beforeScrape: (() => Promise<void>) | undefined;
  readonly #families = new Map<MetricName, { spec: MetricSpec; source: Source }>();

  counter(name: NamesOf<"counter", "plain">): Counter {
    return this.#own(name, new Counter());
  }

  gauge(name: NamesOf<"gauge", "plain">): Gauge {
    return this.#own(name, new Gauge());
  }

  histogram(name: NamesOf<"histogram", "plain">): Histogram {
    return this.#own(name, new Histogram(metricTable[name].bounds));
  }

  labeledCounter<N extends NamesOf<"counter", "labeled">>(name: N): Labeled<N, Counter> {
    return this.#ownLabeled(name, () => new Counter());
  }

  labeledGauge<N extends NamesOf<"gauge", "labeled">>(name: N): Labeled<N, Gauge> {
    return this.#ownLabeled(name, () => new Gauge());
  }

  labeledHistogram<N extends NamesOf<"histogram", "labeled">>(name: N): Labeled<N, Histogram> {
    const { bounds } = metricTable[name];
    return this.#ownLabeled(name, () => new Histogram(bounds));
  }

  /** Shows the result of `read` at the time of the scrape. */
  collect(name: NamesOf<"counter" | "gauge", "plain">, read: () => number): void {
    this.#register(name, (add) => add({ labels: [], value: read() }));
  }

  /** Like `collect`, for a metric with labels: `read` may emit any number of samples. */
  collectEach<N extends NamesOf<"counter" | "gauge", "labeled">>(
    name: N,
    read: (emit: Emit<N>) => void,
  ): void {
    this.#register(name, (add) => read((value, ...labels) => add({ labels, value })));
  }

  /** Everything in Prometheus' text format, families and samples in the order of the Go client. */
  format(): string {
    let out = "";
    for (const name of [...this.#families.keys()].sort()) {
      const family = this.#families.get(name);
      if (family === undefined) continue;
      const samples: Sample[] = [];
      family.source((sample) => samples.push(sample));
      out += formatFamily(name, family.spec, samples);
    }
    return out;
  }

  #own<T extends Owned>(name: MetricName, metric: T): T {
    this.#register(name, (add) => add({ labels: [], ...readOwned(metric) }));
    return metric;
  }

  #ownLabeled<N extends MetricName, T extends Owned>(name: N, create: () => T): Labeled<N, T> {
    const children = new Map<string, { readonly labels: readonly string[]; readonly metric: T }>();
    this.#register(name, (add) => {
      for (const { labels, metric } of children.values()) add({ labels, ...readOwned(metric) });
    });
    return {
      child: (...labels) => {
        const key = labels.join("\u0000");
        const known = children.get(key);
        if (known !== undefined) return known.metric;
        invariant(children.size < LABEL_COMBINATIONS_MAX, `too many label values of ${name}`);
        const metric = create();
        children.set(key, { labels, metric });
        return metric;
      },
      delete: (value) => {
        for (const [key, { labels }] of children) if (labels.includes(value)) children.delete(key);
      },
    };
  }

  #register(name: MetricName, source: Source): void {
    invariant(!this.#families.has(name), `metric ${name} has two owners`);
    const spec: MetricSpec = metricTable[name];
    this.#families.set(name, { spec, source });
  }
}

function readOwned(metric: Owned): { readonly value: number } | { readonly histogram: Histogram } {
  return metric instanceof Histogram ? { histogram: metric } : { value: metric.value };
}

type MetricTable = typeof metricTable;
type MetricName = keyof MetricTable;

/** The names of all metrics with this type, with or without labels. */
type NamesOf<Type extends MetricSpec["type"], Labels extends "plain" | "labeled"> = {
  [N in MetricName]: MetricTable[N] extends { type: Type; labels: infer L }
    ? (L extends readonly [] ? "plain" : "labeled") extends Labels
      ? N
      : never
    : never;
}[MetricName];

type TextFor<Labels extends readonly string[]> = { readonly [I in keyof Labels]: string };

/** One value per label, in the order of the table. */
type LabelValues<N extends MetricName> = TextFor<MetricTable[N]["labels"]>;
