// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import type { CallInfo, CallObserver, Observe } from "../h2/index.ts";
import { answerText, hasSecrets, requestText } from "../json-gateway/index.ts";

const CALLER = "proxy/call-log.ts";
/** Maximum length of a message; the rest is cut off. */
const CHARACTERS_MAX = 4096;

/** Logs requests and responses; never those about users, which contain passwords. */
export function callLog(logger: Logger): Observe {
  return (call) => (hasSecrets(call.path) ? undefined : new CallLog(call, logger));
}

class CallLog implements CallObserver {
  readonly #path: string;
  readonly #logger: Logger;
  readonly #fields: Readonly<Record<string, string>>;

  constructor({ path, peerAddress }: CallInfo, logger: Logger) {
    this.#path = path;
    this.#logger = logger;
    const slash = path.lastIndexOf("/");
    this.#fields = {
      "grpc.service": path.slice(1, slash),
      "grpc.method": path.slice(slash + 1),
      "peer.address": peerAddress,
    };
  }

  received(message: Uint8Array): void {
    const content = requestText(this.#path, message, CHARACTERS_MAX);
    const text = "received payload logged as grpc.request.content field";
    this.#logger.log("info", CALLER, text, { "grpc.request.content": content, ...this.#fields });
  }

  answered(message: Uint8Array): void {
    const content = answerText(this.#path, message, CHARACTERS_MAX);
    const text = "returned response payload logged as grpc.response.content field";
    this.#logger.log("info", CALLER, text, { "grpc.response.content": content, ...this.#fields });
  }

  ended(code: number, message: string): void {
    if (code === 0) return;
    const fields = { "grpc.response.error": message, "grpc.code": code, ...this.#fields };
    this.#logger.log("info", CALLER, "call failed", fields);
  }
}
