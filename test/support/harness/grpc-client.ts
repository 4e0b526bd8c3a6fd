// SPDX-License-Identifier: Apache-2.0

import * as grpc from "@grpc/grpc-js";
import type { Init, MessageCodec, MethodDescriptor } from "../../../src/api/message-codec.ts";

export interface CallOptions {
  readonly metadata?: Readonly<Record<string, string | Buffer>>;
  /** Milliseconds until the client gives up; by default ten seconds. */
  readonly deadlineMs?: number;
  /** Cancels a unary call. Unlike at a deadline, the server cannot end the call first. */
  readonly signal?: AbortSignal;
}

/** Longer than the request timeout of a test cluster, so that a test sees the server's error. */
const deadlineMsDefault = 30_000;
/** The largest accepted response; far more than any case needs. */
const responseBytesMax = 512 * 1024 * 1024;

function serializer<T>(codec: MessageCodec<T>): (message: Init<T>) => Buffer {
  return (message) => {
    const bytes = codec.encode(message);
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  };
}

function deserializer<T>(codec: MessageCodec<T>): (bytes: Buffer) => T {
  return (bytes) => codec.decode(bytes);
}

function metadataOf(options: CallOptions): grpc.Metadata {
  const metadata = new grpc.Metadata();
  for (const [name, value] of Object.entries(options.metadata ?? {})) metadata.set(name, value);
  return metadata;
}

/** A raw gRPC client with its own connection: no retries, no translation of errors. */
export class GrpcClient {
  readonly #client: grpc.Client;

  constructor(
    endpoint: string,
    credentials = grpc.credentials.createInsecure(),
    options: grpc.ChannelOptions = {},
  ) {
    this.#client = new grpc.Client(endpoint, credentials, {
      "grpc.use_local_subchannel_pool": 1,
      "grpc.enable_retries": 0,
      // Servers under test start within milliseconds; the default backoff is a second.
      "grpc.initial_reconnect_backoff_ms": 50,
      "grpc.max_reconnect_backoff_ms": 200,
      "grpc.max_receive_message_length": responseBytesMax,
      "grpc.max_send_message_length": responseBytesMax,
      ...options,
    });
  }

  unary<Q, R>(
    method: MethodDescriptor<Q, R>,
    request: Init<Q>,
    options: CallOptions = {},
  ): Promise<R> {
    const deadline = Date.now() + (options.deadlineMs ?? deadlineMsDefault);
    return new Promise((resolve, reject) => {
      const call = this.#client.makeUnaryRequest(
        method.path,
        serializer(method.request),
        deserializer(method.response),
        request,
        metadataOf(options),
        { deadline },
        (error, response) => {
          if (error !== null) reject(error);
          else if (response === undefined) reject(new Error(`${method.path}: empty answer`));
          else resolve(response);
        },
      );
      options.signal?.addEventListener("abort", () => call.cancel());
    });
  }

  serverStream<Q, R>(
    method: MethodDescriptor<Q, R>,
    request: Init<Q>,
    options: CallOptions = {},
  ): grpc.ClientReadableStream<R> {
    const deadline = Date.now() + (options.deadlineMs ?? deadlineMsDefault);
    return this.#client.makeServerStreamRequest(
      method.path,
      serializer(method.request),
      deserializer(method.response),
      request,
      metadataOf(options),
      { deadline },
    );
  }

  /** A bidirectional stream without a deadline: the caller cancels it. */
  bidi<Q, R>(
    method: MethodDescriptor<Q, R>,
    options: CallOptions = {},
  ): grpc.ClientDuplexStream<Init<Q>, R> {
    return this.#client.makeBidiStreamRequest(
      method.path,
      serializer(method.request),
      deserializer(method.response),
      metadataOf(options),
    );
  }

  close(): void {
    this.#client.close();
  }
}
