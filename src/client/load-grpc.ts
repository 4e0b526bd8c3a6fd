// SPDX-License-Identifier: Apache-2.0

import { createRequire } from "node:module";
import type * as Grpc from "@grpc/grpc-js";

/**
 * Loads grpc-js on first use, and with `require`, which is what OpenTelemetry's instrumentation
 * intercepts. The build replaces this module with a CommonJS file that bundlers can follow.
 */
export function loadGrpc(): typeof Grpc {
  return createRequire(import.meta.url)("@grpc/grpc-js");
}
