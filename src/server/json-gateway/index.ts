// SPDX-License-Identifier: Apache-2.0
/**
 * etcd's API as JSON over HTTP, by the rules of grpc-gateway. Requests become calls of the same
 * methods as gRPC, with the same checks and limits.
 *
 * Not here: HTTP itself and who may use it (`server/http`), the methods (`server/grpc`).
 */
export { JsonGateway } from "./gateway.ts";
export { answerText, hasSecrets, requestText } from "./message-text.ts";
