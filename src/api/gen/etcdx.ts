// SPDX-License-Identifier: Apache-2.0
// Generated from proto/ by scripts/gen-api.ts; do not edit.

import type { MessageCodec, MethodDescriptor } from "../message-codec.ts";
import { WireReader } from "../../base/wire-reader.ts";
import { WireWriter } from "../../base/wire-writer.ts";
import { complete } from "../complete.ts";

const EMPTY: Uint8Array = new Uint8Array(0);

export interface LoadRequest {
}

export const LoadRequest: MessageCodec<LoadRequest> = {
  typeName: "etcdx.LoadRequest",
  create(init) {
    void init; return {};
  },
  encode(message) { const writer = new WireWriter(); LoadRequest.write(message, writer); return writer.copy(); },
  decode(bytes) { return LoadRequest.read(new WireReader(bytes)); },
  write() {},
  read(reader, begun) {
    const message: LoadRequest = begun ?? {
    };
    while (reader.position < reader.end) {
      const tag = reader.tag();
      reader.skip(tag);
    }
    return message;
  },
};

export interface Load {
  name: Uint8Array;
  reads: number;
  writes: number;
  bytes: number;
  cost: number;
  overLimit: number;
}

export const Load: MessageCodec<Load> = {
  typeName: "etcdx.Load",
  create(init) {
    const message: Load = {
      name: EMPTY,
      reads: 0,
      writes: 0,
      bytes: 0,
      cost: 0,
      overLimit: 0,
    };
    return init === undefined ? message : complete(message, init);
  },
  encode(message) { const writer = new WireWriter(); Load.write(message, writer); return writer.copy(); },
  decode(bytes) { return Load.read(new WireReader(bytes)); },
  write(message, writer) {
    if (message.name !== undefined && message.name.length !== 0) { writer.uint32(10); writer.bytes(message.name); }
    if (message.reads !== undefined && message.reads !== 0) { writer.uint32(16); writer.number64(message.reads); }
    if (message.writes !== undefined && message.writes !== 0) { writer.uint32(24); writer.number64(message.writes); }
    if (message.bytes !== undefined && message.bytes !== 0) { writer.uint32(32); writer.number64(message.bytes); }
    if (message.cost !== undefined && message.cost !== 0) { writer.uint32(40); writer.number64(message.cost); }
    if (message.overLimit !== undefined && message.overLimit !== 0) { writer.uint32(48); writer.number64(message.overLimit); }
  },
  read(reader, begun) {
    const message: Load = begun ?? {
      name: EMPTY,
      reads: 0,
      writes: 0,
      bytes: 0,
      cost: 0,
      overLimit: 0,
    };
    while (reader.position < reader.end) {
      const tag = reader.tag();
      switch (tag) {
        case 10: message.name = reader.bytes(); break;
        case 16: message.reads = reader.int64Number(); break;
        case 24: message.writes = reader.int64Number(); break;
        case 32: message.bytes = reader.int64Number(); break;
        case 40: message.cost = reader.int64Number(); break;
        case 48: message.overLimit = reader.int64Number(); break;
        default: reader.skip(tag);
      }
    }
    return message;
  },
};

export interface SlowRequest {
  beganMs: number;
  tookMs: number;
  method: string;
  request: string;
  client: string;
  stages: string;
  cause: string;
}

export const SlowRequest: MessageCodec<SlowRequest> = {
  typeName: "etcdx.SlowRequest",
  create(init) {
    const message: SlowRequest = {
      beganMs: 0,
      tookMs: 0,
      method: "",
      request: "",
      client: "",
      stages: "",
      cause: "",
    };
    return init === undefined ? message : complete(message, init);
  },
  encode(message) { const writer = new WireWriter(); SlowRequest.write(message, writer); return writer.copy(); },
  decode(bytes) { return SlowRequest.read(new WireReader(bytes)); },
  write(message, writer) {
    if (message.beganMs !== undefined && message.beganMs !== 0) { writer.uint32(8); writer.number64(message.beganMs); }
    if (message.tookMs !== undefined && message.tookMs !== 0) { writer.uint32(16); writer.number64(message.tookMs); }
    if (message.method !== undefined && message.method.length !== 0) { writer.uint32(26); writer.string(message.method); }
    if (message.request !== undefined && message.request.length !== 0) { writer.uint32(34); writer.string(message.request); }
    if (message.client !== undefined && message.client.length !== 0) { writer.uint32(42); writer.string(message.client); }
    if (message.stages !== undefined && message.stages.length !== 0) { writer.uint32(50); writer.string(message.stages); }
    if (message.cause !== undefined && message.cause.length !== 0) { writer.uint32(58); writer.string(message.cause); }
  },
  read(reader, begun) {
    const message: SlowRequest = begun ?? {
      beganMs: 0,
      tookMs: 0,
      method: "",
      request: "",
      client: "",
      stages: "",
      cause: "",
    };
    while (reader.position < reader.end) {
      const tag = reader.tag();
      switch (tag) {
        case 8: message.beganMs = reader.int64Number(); break;
        case 16: message.tookMs = reader.int64Number(); break;
        case 26: message.method = reader.string(); break;
        case 34: message.request = reader.string(); break;
        case 42: message.client = reader.string(); break;
        case 50: message.stages = reader.string(); break;
        case 58: message.cause = reader.string(); break;
        default: reader.skip(tag);
      }
    }
    return message;
  },
};

export interface LoadResponse {
  periodMs: number;
  total: Load | undefined;
  folders: Load[];
  clients: Load[];
  slowRequests: SlowRequest[];
}

export const LoadResponse: MessageCodec<LoadResponse> = {
  typeName: "etcdx.LoadResponse",
  create(init) {
    const message: LoadResponse = {
      periodMs: 0,
      total: undefined,
      folders: [],
      clients: [],
      slowRequests: [],
    };
    return init === undefined ? message : complete(message, init);
  },
  encode(message) { const writer = new WireWriter(); LoadResponse.write(message, writer); return writer.copy(); },
  decode(bytes) { return LoadResponse.read(new WireReader(bytes)); },
  write(message, writer) {
    if (message.periodMs !== undefined && message.periodMs !== 0) { writer.uint32(8); writer.number64(message.periodMs); }
    if (message.total !== undefined) {
    writer.uint32(18);
    { const start = writer.open();
    Load.write(message.total, writer);
    writer.close(start); }
    }
    if (message.folders !== undefined) for (const item of message.folders) {
    writer.uint32(26);
    { const start = writer.open();
    Load.write(item, writer);
    writer.close(start); }
    }
    if (message.clients !== undefined) for (const item of message.clients) {
    writer.uint32(34);
    { const start = writer.open();
    Load.write(item, writer);
    writer.close(start); }
    }
    if (message.slowRequests !== undefined) for (const item of message.slowRequests) {
    writer.uint32(42);
    { const start = writer.open();
    SlowRequest.write(item, writer);
    writer.close(start); }
    }
  },
  read(reader, begun) {
    const message: LoadResponse = begun ?? {
      periodMs: 0,
      total: undefined,
      folders: [],
      clients: [],
      slowRequests: [],
    };
    while (reader.position < reader.end) {
      const tag = reader.tag();
      switch (tag) {
        case 8: message.periodMs = reader.int64Number(); break;
        case 18: message.total = Load.read(reader.nested(), message.total); break;
        case 26: message.folders.push(Load.read(reader.nested())); break;
        case 34: message.clients.push(Load.read(reader.nested())); break;
        case 42: message.slowRequests.push(SlowRequest.read(reader.nested())); break;
        default: reader.skip(tag);
      }
    }
    return message;
  },
};

export interface TimesRequest {
  revisions: number[];
  timesMs: number[];
}

export const TimesRequest: MessageCodec<TimesRequest> = {
  typeName: "etcdx.TimesRequest",
  create(init) {
    const message: TimesRequest = {
      revisions: [],
      timesMs: [],
    };
    return init === undefined ? message : complete(message, init);
  },
  encode(message) { const writer = new WireWriter(); TimesRequest.write(message, writer); return writer.copy(); },
  decode(bytes) { return TimesRequest.read(new WireReader(bytes)); },
  write(message, writer) {
    if (message.revisions !== undefined && message.revisions.length > 0) {
    writer.uint32(10);
    const start = writer.open();
    for (const item of message.revisions) writer.number64(item);
    writer.close(start); }
    if (message.timesMs !== undefined && message.timesMs.length > 0) {
    writer.uint32(18);
    const start = writer.open();
    for (const item of message.timesMs) writer.number64(item);
    writer.close(start); }
  },
  read(reader, begun) {
    const message: TimesRequest = begun ?? {
      revisions: [],
      timesMs: [],
    };
    while (reader.position < reader.end) {
      const tag = reader.tag();
      switch (tag) {
        case 8: message.revisions.push(reader.int64Number()); break;
        case 10: { const packed = reader.nested(); while (packed.position < packed.end) message.revisions.push(packed.int64Number()); } break;
        case 16: message.timesMs.push(reader.int64Number()); break;
        case 18: { const packed = reader.nested(); while (packed.position < packed.end) message.timesMs.push(packed.int64Number()); } break;
        default: reader.skip(tag);
      }
    }
    return message;
  },
};

export interface TimesResponse {
  timesMs: number[];
  revisions: number[];
  sinceMs: number;
  latestRevisions: number[];
}

export const TimesResponse: MessageCodec<TimesResponse> = {
  typeName: "etcdx.TimesResponse",
  create(init) {
    const message: TimesResponse = {
      timesMs: [],
      revisions: [],
      sinceMs: 0,
      latestRevisions: [],
    };
    return init === undefined ? message : complete(message, init);
  },
  encode(message) { const writer = new WireWriter(); TimesResponse.write(message, writer); return writer.copy(); },
  decode(bytes) { return TimesResponse.read(new WireReader(bytes)); },
  write(message, writer) {
    if (message.timesMs !== undefined && message.timesMs.length > 0) {
    writer.uint32(10);
    const start = writer.open();
    for (const item of message.timesMs) writer.number64(item);
    writer.close(start); }
    if (message.revisions !== undefined && message.revisions.length > 0) {
    writer.uint32(18);
    const start = writer.open();
    for (const item of message.revisions) writer.number64(item);
    writer.close(start); }
    if (message.sinceMs !== undefined && message.sinceMs !== 0) { writer.uint32(24); writer.number64(message.sinceMs); }
    if (message.latestRevisions !== undefined && message.latestRevisions.length > 0) {
    writer.uint32(34);
    const start = writer.open();
    for (const item of message.latestRevisions) writer.number64(item);
    writer.close(start); }
  },
  read(reader, begun) {
    const message: TimesResponse = begun ?? {
      timesMs: [],
      revisions: [],
      sinceMs: 0,
      latestRevisions: [],
    };
    while (reader.position < reader.end) {
      const tag = reader.tag();
      switch (tag) {
        case 8: message.timesMs.push(reader.int64Number()); break;
        case 10: { const packed = reader.nested(); while (packed.position < packed.end) message.timesMs.push(packed.int64Number()); } break;
        case 16: message.revisions.push(reader.int64Number()); break;
        case 18: { const packed = reader.nested(); while (packed.position < packed.end) message.revisions.push(packed.int64Number()); } break;
        case 24: message.sinceMs = reader.int64Number(); break;
        case 32: message.latestRevisions.push(reader.int64Number()); break;
        case 34: { const packed = reader.nested(); while (packed.position < packed.end) message.latestRevisions.push(packed.int64Number()); } break;
        default: reader.skip(tag);
      }
    }
    return message;
  },
};

export const ActivityService = {
  load: {
    path: "/etcdx.Activity/Load",
    request: LoadRequest, response: LoadResponse,
    requestStream: false, responseStream: false,
  } satisfies MethodDescriptor<LoadRequest, LoadResponse>,
  times: {
    path: "/etcdx.Activity/Times",
    request: TimesRequest, response: TimesResponse,
    requestStream: false, responseStream: false,
  } satisfies MethodDescriptor<TimesRequest, TimesResponse>,
} as const;
