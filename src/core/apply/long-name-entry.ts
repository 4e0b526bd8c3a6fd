// SPDX-License-Identifier: Apache-2.0

import { KEY_BYTES_MAX } from "../backend/index.ts";
import { addsLongName } from "./auth.ts";
import { decodeRequest } from "./request.ts";

/** The first byte of the header's tag. Entries that change keys or members begin with another field. */
const HEADER_START = 0xa2;

/** Whether the entry adds a user or role that releases up to 0.8.0 rejected for its name (ADR 81). */
export function entryAddsLongName({ data }: { readonly data: Uint8Array }): boolean {
  const isCandidate = data.length > KEY_BYTES_MAX && data[0] === HEADER_START;
  return isCandidate && addsLongName(decodeRequest(data).request);
}
