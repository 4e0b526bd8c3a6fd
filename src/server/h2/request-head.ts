// SPDX-License-Identifier: Apache-2.0

import { ErrorCode } from "../../api/http2/frames.ts";
import { type HeaderEntry, HeaderKind } from "../../api/http2/hpack/header-entry.ts";
import { GrpcCode } from "../../base/grpc-code.ts";
import { base64ErrorAt, Metadata } from "./metadata.ts";
import type { MethodEntry, MethodTable } from "./method-table.ts";
import { parseTimeout, quoted } from "./status.ts";

/** Why a request is refused: by a reset, or by a response without a message. */
export type Refusal =
  | { readonly kind: "reset"; readonly code: ErrorCode }
  | {
      readonly kind: "answer";
      readonly httpStatus: number;
      readonly code: number;
      readonly message: string;
      readonly acceptEncoding: boolean;
    };

/**
 * The parsed headers of a request. Requests with equal header blocks share one head, so it never
 * changes.
 */
export interface RequestHead {
  readonly method: string;
  readonly path: string;
  /** Whether its content is gRPC, of any subtype; everything else is plain HTTP. */
  readonly isGrpc: boolean;
  readonly metadata: Metadata;
  /** Set unless there is a refusal. */
  readonly entry: MethodEntry | undefined;
  readonly refusal: Refusal | undefined;
  /** Milliseconds until the client's deadline; -1 without one. */
  readonly timeoutMs: number;
  readonly gzip: boolean;
  /** The size of the headers if they are long, by HPACK's measure; 0 otherwise. */
  readonly largeBytes: number;
}

/** Header lists from this size on count towards the endpoint's memory. */
const LARGE_BYTES_MIN = 16 * 1024;

/** Values collected while reading the fields. */
class Draft {
  method: string | undefined;
  scheme: string | undefined;
  path: string | undefined;
  authorities = 0;
  hosts = 0;
  contentType: string | undefined;
  timeoutMs = -1;
  encoding = "";
  /** A value that grpc-go answers with HTTP 400. */
  badValue: string | undefined;
  /** Invalid by HTTP/2's rules. */
  malformed = false;
  #regularSeen = false;

  take(entry: HeaderEntry): void {
    if (entry.name.charCodeAt(0) === 0x3a) {
      if (this.#regularSeen) this.malformed = true;
    } else {
      this.#regularSeen = true;
    }
    switch (entry.kind) {
      case HeaderKind.metadata:
      case HeaderKind.reserved:
        return;
      case HeaderKind.method:
        this.malformed ||= this.method !== undefined;
        this.method = entry.value;
        return;
      case HeaderKind.scheme:
        this.malformed ||= this.scheme !== undefined;
        this.scheme = entry.value;
        return;
      case HeaderKind.path:
        this.malformed ||= this.path !== undefined;
        this.path = entry.value;
        return;
      default:
        this.#takeOther(entry);
    }
  }

  #takeOther(entry: HeaderEntry): void {
    switch (entry.kind) {
      case HeaderKind.authority:
        this.authorities++;
        return;
      case HeaderKind.host:
        this.hosts++;
        return;
      case HeaderKind.contentType:
        this.contentType = entry.value;
        return;
      case HeaderKind.grpcEncoding:
        this.encoding = entry.value;
        return;
      case HeaderKind.grpcTimeout: {
        const timeout = parseTimeout(entry.value);
        if (typeof timeout === "number") this.timeoutMs = timeout;
        else this.badValue = `malformed grpc-timeout: ${timeout}`;
        return;
      }
      case HeaderKind.binary: {
        const stray = base64ErrorAt(entry.value);
        if (stray < 0) return;
        const where = `${quoted(entry.value)} in header ${quoted(entry.name)}`;
        this.badValue = `malformed binary metadata ${where}: illegal base64 data at input byte ${stray}`;
        return;
      }
      default:
        this.malformed = true;
    }
  }
}

/** `application/grpc`, alone or with a subtype or parameters. */
const grpcContentType = /^application\/grpc(?:[+;]|$)/;

function answer(
  httpStatus: number,
  code: number,
  message: string,
  acceptEncoding = false,
): Refusal {
  return { kind: "answer", httpStatus, code, message, acceptEncoding };
}

/** The checks of grpc-go's server transport, in its order. */
function refuse(draft: Draft): Refusal | undefined {
  const { method, path, scheme } = draft;
  if (draft.malformed || method === undefined || path === undefined || scheme === undefined) {
    return { kind: "reset", code: ErrorCode.protocolError };
  }
  if (draft.authorities > 1 || draft.hosts > 1) {
    const counts = `num values of :authority: ${draft.authorities}, num values of host: ${draft.hosts}`;
    const text = `${counts}, both must only have 1 value as per HTTP/2 spec`;
    return answer(400, GrpcCode.internal, text);
  }
  if (!grpcContentType.test(draft.contentType ?? "")) {
    const text = `invalid gRPC request content-type ${quoted(draft.contentType ?? "")}`;
    return answer(415, GrpcCode.invalidArgument, text);
  }
  if (draft.badValue !== undefined) return answer(400, GrpcCode.internal, draft.badValue);
  if (method !== "POST") {
    const text = `Received a HEADERS frame with :method ${quoted(method)} which should be POST`;
    return answer(405, GrpcCode.internal, text);
  }
  return undefined;
}

/** Parses a header list of this many bytes; `truncated`: it was longer than the limit. */
export function readHead(
  fields: readonly HeaderEntry[],
  { truncated, listBytes }: { readonly truncated: boolean; readonly listBytes: number },
  methods: MethodTable,
): RequestHead {
  const draft = new Draft();
  for (const field of fields) draft.take(field);
  const { method = "", path = "" } = draft;
  const isGrpc = draft.contentType?.startsWith("application/grpc") === true;
  const entry = methods.find(path);
  const { encoding, timeoutMs } = draft;
  const gzip = encoding === "gzip";
  let refusal: Refusal | undefined;
  if (truncated) refusal = { kind: "reset", code: ErrorCode.frameSizeError };
  else refusal = refuse(draft);
  if (refusal === undefined && entry === undefined) {
    refusal = answer(200, GrpcCode.unimplemented, methods.unknownText(path, quoted));
  }
  if (refusal === undefined && encoding !== "" && encoding !== "identity" && !gzip) {
    const text = `grpc: Decompressor is not installed for grpc-encoding ${quoted(encoding)}`;
    refusal = answer(200, GrpcCode.unimplemented, text, true);
  }
  const largeBytes = listBytes < LARGE_BYTES_MIN ? 0 : listBytes;
  const metadata = new Metadata(fields);
  return { method, path, isGrpc, metadata, entry, refusal, timeoutMs, gzip, largeBytes };
}
