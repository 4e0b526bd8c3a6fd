// SPDX-License-Identifier: Apache-2.0

import { ByteArena } from "../../base/byte-arena.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import { WireWriter } from "../../base/wire-writer.ts";
import {
  type Caller,
  canonicalRequest,
  type MemberChange,
  type RequestKind,
  readRequest,
  writeRequest,
} from "../../core/apply/index.ts";
import type { RequestIds } from "../../core/replica/index.ts";
import type { PreparedRequest } from "./replica-handle.ts";

/** Gives requests their IDs, and encodes them as log entries. */
export class RequestEncoder {
  readonly #ids: RequestIds;
  readonly #writer = new WireWriter(4096);
  readonly #entries = new ByteArena();

  constructor(ids: RequestIds) {
    this.#ids = ids;
  }

  newId(): bigint {
    return this.#ids.idOf(this.#ids.next());
  }

  prepare(kind: RequestKind, sent: Uint8Array, caller: Caller): PreparedRequest {
    const message = canonicalRequest(kind, sent);
    const id = this.#ids.next();
    const writer = this.#writer;
    writer.reset();
    const start = writeRequest(writer, kind, message, this.#ids.halves(id), caller);
    const data = this.#entries.copyOf(writer.view());
    const request = readRequest(kind, data.subarray(start, start + message.length));
    return { id, data, request, caller };
  }

  prepareChange(change: MemberChange): PreparedRequest {
    const request = { kind: "memberChange", change } as const;
    return { id: this.#ids.next(), data: EMPTY_BYTES, request };
  }
}
