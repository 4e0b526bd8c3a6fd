// SPDX-License-Identifier: Apache-2.0

import {
  type ExportResult,
  ExportResultCode,
  getStringFromEnv,
  parseKeyPairsIntoRecord,
} from "@opentelemetry/core";
import { ProtobufTraceSerializer } from "@opentelemetry/otlp-transformer";
import type { ReadableSpan, SpanExporter } from "@opentelemetry/sdk-trace";
import { GrpcCode } from "../../api/rpc-errors.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import { Client, RpcError, within } from "../../client/index.ts";

const CALLER = "tracing/collector-exporter.ts";
/** The time limit of one attempt. Two and `RETRY_MS` must take less than the library's limit of 30 s. */
const EXPORT_MS_MAX = 10_000;
/** Replaces `EXPORT_MS_MAX` when the server stops, which should not take long. */
const LAST_EXPORT_MS_MAX = 1000;
/** The delay before the second and last attempt. Later spans wait meanwhile, in a queue of 2,048. */
const RETRY_MS = 1000;
/** As OTLP specifies. RESOURCE_EXHAUSTED counts there only with a `RetryInfo`, which our client does not read. */
const RETRYABLE: ReadonlySet<number> = new Set([
  GrpcCode.canceled,
  GrpcCode.deadlineExceeded,
  GrpcCode.aborted,
  GrpcCode.outOfRange,
  GrpcCode.unavailable,
  GrpcCode.dataLoss,
]);
const REQUEST_BYTES_MAX = 64 * 1024 * 1024;

const method = {
  path: "/opentelemetry.proto.collector.trace.v1.TraceService/Export",
  request: { encode: (message: Uint8Array) => message },
  response: { decode: () => true },
};

/** As OTLP specifies, the variable for traces replaces the general one. */
function headersFromEnvironment(): Record<string, string> {
  const text =
    getStringFromEnv("OTEL_EXPORTER_OTLP_TRACES_HEADERS") ??
    getStringFromEnv("OTEL_EXPORTER_OTLP_HEADERS");
  const pairs = Object.entries(parseKeyPairsIntoRecord(text));
  return Object.fromEntries(pairs.map(([name, value]) => [name.toLowerCase(), value]));
}

/** Sends spans to a collector, with our own gRPC client. */
export class CollectorExporter implements SpanExporter {
  readonly #address: string;
  readonly #client: Client;
  readonly #logger: Logger;
  readonly #metadata = headersFromEnvironment();
  readonly #stop = new AbortController();
  #isAway = false;

  constructor(address: string, logger: Logger) {
    this.#address = address;
    this.#logger = logger;
    this.#client = new Client({ endpoints: [address], sendBytesMax: REQUEST_BYTES_MAX });
  }

  export(spans: ReadableSpan[], done: (result: ExportResult) => void): void {
    const request = ProtobufTraceSerializer.serializeRequest(spans) ?? new Uint8Array(0);
    this.#send(request).then(
      () => {
        if (this.#isAway) this.#tell("info", "sending traces to the collector again", {});
        this.#isAway = false;
        done({ code: ExportResultCode.SUCCESS });
      },
      (error: unknown) => {
        const fields = { error: errorText(error), lost: spans.length };
        const text = "cannot send traces to the collector; they are dropped until it recovers";
        if (!this.#isAway) this.#tell("warn", text, fields);
        this.#isAway = true;
        // It was already logged; the library would drop it.
        done({ code: ExportResultCode.FAILED });
      },
    );
  }

  async #send(request: Uint8Array): Promise<void> {
    const { signal } = this.#stop;
    const attempt = (): Promise<unknown> => {
      const deadlineMs = Date.now() + (signal.aborted ? LAST_EXPORT_MS_MAX : EXPORT_MS_MAX);
      return this.#client.call(method, request, { deadlineMs, metadata: this.#metadata });
    };
    await attempt().catch(async (error: unknown) => {
      if (signal.aborted || !(error instanceof RpcError && RETRYABLE.has(error.code))) throw error;
      await within(RETRY_MS, { signal });
      await attempt();
    });
  }

  /** The next attempt is the last one, and has no delay. */
  stopping(): void {
    this.#stop.abort();
  }

  async shutdown(): Promise<void> {
    this.#client.close();
  }

  #tell(level: "info" | "warn", text: string, fields: Readonly<Record<string, unknown>>): void {
    this.#logger.log(level, CALLER, text, { address: this.#address, ...fields });
  }
}
