// SPDX-License-Identifier: Apache-2.0
/**
 * What stands between the sockets of clients and the member's methods.
 *
 * A port accepts and secures connections (`ClientPorts`), and a `Front` speaks gRPC, JSON and HTTP on
 * them. With `--client-threads` both live in threads of their own. Whole requests then cross over to
 * the main thread through shared memory (`ring.ts`): there `RpcForwarder` stands in for the methods,
 * here `WorkerRpcDispatcher` for the clients. The bytes of a record are valid until the ring comes round, so
 * code that keeps them must copy them.
 */
export { type Acceptor, ClientPorts, type ClientUrls } from "./client-ports.ts";
export { ClientThreads, clientThreadCount, type Served } from "./client-threads.ts";
export { ConnectionGate } from "./connection-gate.ts";
export { type ConnectionLimit, connectionLimit } from "./connection-limit.ts";
export { Front } from "./front.ts";
export { PortGroup } from "./port-group.ts";
export { withReservedPorts } from "./port-reservation.ts";
export { RateLimiter } from "./rate-limiter.ts";
export { SharedLoad } from "./shared-load.ts";
