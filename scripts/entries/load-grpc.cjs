// SPDX-License-Identifier: Apache-2.0

// Replaces src/client/load-grpc.ts: a plain `require`, which bundlers and OpenTelemetry both see.
exports.loadGrpc = () => require("@grpc/grpc-js");
