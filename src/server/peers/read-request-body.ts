// SPDX-License-Identifier: Apache-2.0

import type { IncomingMessage, ServerResponse } from "node:http";
import { respondError } from "../http/index.ts";
import { readWhole } from "./peer-request.ts";

const QUESTION_BYTES_MAX = 64 * 1024;

/** Reads the body of a short request; undefined if it was rejected. */
export async function readRequestBody(
  request: IncomingMessage,
  response: ServerResponse,
): Promise<Buffer | undefined> {
  try {
    return await readWhole(request, QUESTION_BYTES_MAX);
  } catch (error) {
    if (error instanceof RangeError) respondError(response, 413, "request body too large");
    else respondError(response, 400, "error reading body");
    return undefined;
  }
}
