// SPDX-License-Identifier: Apache-2.0

import {
  type ExportResult,
  ExportResultCode,
  getStringFromEnv,
  parseKeyPairsIntoRecord,
} from "@opentelemetry/core";
import { ProtobufTraceSerializer } from "@opentelemetry/otlp-transformer";
import type { ReadableSpan, SpanExporter } from "@opentelemetry/sdk-trace";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import { Client } from "../../client/index.ts";

const CALLER = "tracing/collector-exporter.ts";
/** Spans that the collector has not accepted in this time are lost. */
const EXPORT_MS_MAX = 10_000;
/** Replaces `EXPORT_MS_MAX` when the server stops, which should not take long. */
const LAST_EXPORT_MS_MAX = 1000;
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
  #isAway = false;
  #isStopping = false;

  constructor(address: string, logger: Logger) {
    this.#address = address;
    this.#logger = logger;
    this.#client = new Client({ endpoints: [address], sendBytesMax: REQUEST_BYTES_MAX });
  }

  export(spans: ReadableSpan[], done: (result: ExportResult) => void): void {
    const request = ProtobufTraceSerializer.serializeRequest(spans) ?? new Uint8Array(0);
    const deadlineMs = Date.now() + (this.#isStopping ? LAST_EXPORT_MS_MAX : EXPORT_MS_MAX);
    // A rejected batch is not sent again: UNAVAILABLE is how a collector asks for less.
    this.#client.call(method, request, { deadlineMs, metadata: this.#metadata }).then(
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

  /** The next export is the last one. */
  stopping(): void {
    this.#isStopping = true;
  }

  async shutdown(): Promise<void> {
    this.#client.close();
  }

  #tell(level: "info" | "warn", text: string, fields: Readonly<Record<string, unknown>>): void {
    this.#logger.log(level, CALLER, text, { address: this.#address, ...fields });
  }
}
