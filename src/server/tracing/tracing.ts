// SPDX-License-Identifier: Apache-2.0

import { W3CTraceContextPropagator } from "@opentelemetry/core";
import {
  detectResources,
  resourceAttributesEnvDetector,
  resourceFromAttributes,
} from "@opentelemetry/resources";
import {
  AlwaysOffSampler,
  BatchSpanProcessor,
  ParentBasedSampler,
  TraceIdRatioBasedSampler,
  TracerProvider,
} from "@opentelemetry/sdk-trace";
import type { Logger } from "../../base/contracts/logger.ts";
import type { TracingConfig } from "../config/index.ts";
import type { Observe } from "../h2/index.ts";
import type { TurnTimes } from "../replica/index.ts";
import { CallTracer } from "./call-tracer.ts";
import { CollectorExporter } from "./collector-exporter.ts";

/** Spans that wait for the collector; further ones are dropped, as in etcd. */
const WAITING_SPANS_MAX = 2048;
/** Maximum length of an attribute, such as a key; the rest is cut off. */
const ATTRIBUTE_CHARACTERS_MAX = 1024;
const SAMPLES_MAX = 1_000_000;
const CALLER = "tracing/tracing.ts";
const OF_CALLS = "go.opentelemetry.io/contrib/instrumentation/google.golang.org/grpc/otelgrpc";
const OF_REQUESTS = "go.etcd.io/etcd";

export interface Tracing {
  /** Creates the observer of a member's calls. */
  observer(turns: TurnTimes): Observe;
  /** Sends waiting spans, if the collector is reachable soon. */
  stop(): Promise<void>;
}

export function startTracing(config: TracingConfig, logger: Logger): Tracing {
  const { serviceName, instanceId, samplesPerMillion } = config;
  const root =
    samplesPerMillion === 0
      ? new AlwaysOffSampler()
      : new TraceIdRatioBasedSampler(samplesPerMillion / SAMPLES_MAX);
  logger.log("debug", CALLER, "distributed tracing enabled", {
    address: config.address,
    "service-name": serviceName,
    "service-instance-id": instanceId,
    "sampling-rate": samplesPerMillion,
  });
  const exporter = new CollectorExporter(config.address, logger);
  const provider = new TracerProvider({
    // As in etcd, the flags override OTEL_RESOURCE_ATTRIBUTES.
    resource: detectResources({ detectors: [resourceAttributesEnvDetector] }).merge(
      resourceFromAttributes({
        "service.name": serviceName,
        ...(instanceId === "" ? {} : { "service.instance.id": instanceId }),
      }),
    ),
    sampler: new ParentBasedSampler({ root }),
    spanLimits: { attributeValueLengthLimit: ATTRIBUTE_CHARACTERS_MAX },
    spanProcessors: [new BatchSpanProcessor({ exporter, maxQueueSize: WAITING_SPANS_MAX })],
  });
  const tracers = {
    calls: provider.getTracer(OF_CALLS),
    requests: provider.getTracer(OF_REQUESTS),
    propagator: new W3CTraceContextPropagator(),
  };
  return {
    observer: (turns) => (call) => CallTracer.begin(call, tracers, turns),
    stop: () => {
      exporter.stopping();
      // The log has the reason.
      return provider.shutdown().catch(() => {});
    },
  };
}
