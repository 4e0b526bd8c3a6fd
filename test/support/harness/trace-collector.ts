// SPDX-License-Identifier: Apache-2.0

import * as grpc from "@grpc/grpc-js";
import protobuf from "protobufjs";

/** The part of OTLP that the tests need. */
const otlp = protobuf
  .parse(`
  syntax = "proto3";
  message Request { repeated ResourceSpans resource_spans = 1; }
  message ResourceSpans { Resource resource = 1; repeated ScopeSpans scope_spans = 2; }
  message Resource { repeated Pair attributes = 1; }
  message ScopeSpans { Scope scope = 1; repeated Span spans = 2; }
  message Scope { string name = 1; string version = 2; }
  message Span {
    bytes trace_id = 1;
    bytes span_id = 2;
    bytes parent_span_id = 4;
    string name = 5;
    int32 kind = 6;
    fixed64 start = 7;
    fixed64 end = 8;
    repeated Pair attributes = 9;
    repeated Event events = 11;
    Status status = 15;
  }
  message Event { fixed64 time = 1; string name = 2; repeated Pair attributes = 3; }
  message Status { string message = 2; int32 code = 3; }
  message Pair { string key = 1; Value value = 2; }
  message Value {
    oneof value { string text = 1; bool flag = 2; int64 number = 3; double real = 4; }
  }
`)
  .root.lookupType("Request");

interface Pair {
  readonly key: string;
  readonly value?: Readonly<Record<string, unknown>>;
}

interface RawSpan {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
  readonly name: string;
  readonly kind: number;
  readonly start: string;
  readonly end: string;
  readonly attributes?: readonly Pair[];
  readonly events?: readonly { readonly name: string; readonly attributes?: readonly Pair[] }[];
  readonly status?: { readonly code?: number; readonly message?: string };
}

interface RawRequest {
  readonly resourceSpans?: readonly {
    readonly resource?: { readonly attributes?: readonly Pair[] };
    readonly scopeSpans?: readonly {
      readonly scope?: { readonly name?: string };
      readonly spans?: readonly RawSpan[];
    }[];
  }[];
}

type Attributes = Readonly<Record<string, unknown>>;

/** A received span, with the names of its service and instrumentation. */
export interface CollectedSpan {
  readonly resource: Attributes;
  readonly scope: string;
  readonly name: string;
  readonly kind: number;
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId: string;
  readonly tookMs: number;
  readonly attributes: Attributes;
  readonly events: readonly { readonly name: string; readonly attributes: Attributes }[];
  readonly status: { readonly code?: number; readonly message?: string };
}

/** Receives traces over OTLP like OpenTelemetry's collector, on its own port. */
export class TraceCollector {
  readonly spans: CollectedSpan[] = [];
  /** Of the last export. */
  headers: Readonly<Record<string, unknown>> = {};
  /** So many exports are still rejected as unavailable. */
  rejections = 0;
  readonly #server = new grpc.Server();
  #wake: () => void = () => {};
  #port = 0;

  static async start(): Promise<TraceCollector> {
    const collector = new TraceCollector();
    await collector.#listen();
    return collector;
  }

  get address(): string {
    return `127.0.0.1:${this.#port}`;
  }

  /** Waits for a span that satisfies the condition. */
  async span(isWanted: (span: CollectedSpan) => boolean): Promise<CollectedSpan> {
    for (;;) {
      const found = this.spans.find(isWanted);
      if (found !== undefined) return found;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  close(): void {
    this.#server.forceShutdown();
  }

  async #listen(): Promise<void> {
    const plain = (bytes: Buffer): Buffer => bytes;
    const method = {
      path: "/opentelemetry.proto.collector.trace.v1.TraceService/Export",
      ...{ requestStream: false, responseStream: false },
      ...{ requestSerialize: plain, requestDeserialize: plain },
      ...{ responseSerialize: plain, responseDeserialize: plain },
    };
    this.#server.addService(
      { export: method },
      {
        export: (
          { request, metadata }: grpc.ServerUnaryCall<Buffer, Buffer>,
          answer: grpc.sendUnaryData<Buffer>,
        ) => {
          if (this.rejections-- > 0) return answer({ code: grpc.status.UNAVAILABLE });
          this.headers = metadata.getMap();
          this.spans.push(...spansOf(request));
          this.#wake();
          answer(null, Buffer.alloc(0));
        },
      },
    );
    this.#port = await new Promise((resolve, reject) => {
      const credentials = grpc.ServerCredentials.createInsecure();
      this.#server.bindAsync("127.0.0.1:0", credentials, (error, port) => {
        if (error === null) resolve(port);
        else reject(error);
      });
    });
  }
}

function spansOf(request: Uint8Array): CollectedSpan[] {
  const options = { longs: String, bytes: String };
  const { resourceSpans = [] } = otlp.toObject(otlp.decode(request), options) as RawRequest;
  return resourceSpans.flatMap(({ resource, scopeSpans = [] }) =>
    scopeSpans.flatMap(({ scope, spans = [] }) =>
      spans.map(({ start, end, parentSpanId = "", events = [], status = {}, ...span }) => ({
        ...span,
        ...{ parentSpanId, status, scope: scope?.name ?? "" },
        resource: attributesOf(resource?.attributes),
        attributes: attributesOf(span.attributes),
        tookMs: Number(BigInt(end) - BigInt(start)) / 1e6,
        events: events.map(({ name, attributes }) => ({
          name,
          attributes: attributesOf(attributes),
        })),
      })),
    ),
  );
}

function attributesOf(pairs: readonly Pair[] = []): Attributes {
  return Object.fromEntries(pairs.map(({ key, value = {} }) => [key, Object.values(value)[0]]));
}
