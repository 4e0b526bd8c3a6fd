// SPDX-License-Identifier: Apache-2.0

import { Session } from "node:inspector/promises";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { withoutSecrets } from "../../base/secret-flags.ts";
import type { HttpResponse } from "../net/index.ts";
import { encodeCpuProfile, encodeHeapProfile } from "./profile-encoding.ts";
import { type Endpoint, respond, respondError, TEXT_PLAIN } from "./respond.ts";

const PREFIX = "/debug/pprof/";
const CPU_SECONDS_DEFAULT = 30;
/** Longer durations are cut down to this. */
const CPU_SECONDS_MAX = 600;
/** One allocation is sampled per this many bytes, as in Go. */
const HEAP_BYTES_PER_SAMPLE = 512 * 1024;
/** Profiles of Go's runtime, which do not exist here. */
const FOREIGN = ["allocs", "block", "goroutine", "mutex", "symbol", "threadcreate", "trace"];

const compress = promisify(gzip);

/** `/debug/pprof/`: CPU and memory profiles, in the format of `go tool pprof`. */
export function createProfileEndpoints(): ReadonlyMap<string, Endpoint> {
  const session = new Session();
  session.connect();
  const sampling = session.post("HeapProfiler.startSampling", {
    samplingInterval: HEAP_BYTES_PER_SAMPLE,
  });
  // Requests for the profile report the error.
  sampling.catch(() => {});
  const heap: Endpoint = async (_, response) => {
    await sampling;
    const { profile } = await session.post("HeapProfiler.getSamplingProfile");
    const bytes = await encodeHeapProfile(profile, Date.now(), HEAP_BYTES_PER_SAMPLE);
    await send(response, "heap", bytes);
  };
  const foreign: Endpoint = (request, response) => {
    const text =
      `etcdx: ${request.url} is specific to the Go runtime; available profiles are profile and ` +
      "heap";
    respondError(response, 404, text);
  };
  const links = ["cmdline", "heap", "profile"].map(
    (name) => `<li><a href="${name}">${name}</a></li>`,
  );
  const page = `<html><head><title>${PREFIX}</title></head><body><ul>${links.join("")}</ul></body></html>\n`;
  return new Map([
    ...FOREIGN.map((name) => [PREFIX + name, foreign] as const),
    [PREFIX, (_, response) => respond(response, 200, "text/html; charset=utf-8", page)],
    [
      `${PREFIX}cmdline`,
      (_, response) => respond(response, 200, TEXT_PLAIN, withoutSecrets(process.argv).join("\0")),
    ],
    [`${PREFIX}profile`, cpuProfile(session)],
    [`${PREFIX}heap`, heap],
  ]);
}

function cpuProfile(session: Session): Endpoint {
  let isBusy = false;
  return async (_, response, query) => {
    if (isBusy) {
      const text = "Could not enable CPU profiling: cpu profiling already in use";
      return respondError(response, 500, text);
    }
    isBusy = true;
    try {
      const asked = Number(query.get("seconds")) || CPU_SECONDS_DEFAULT;
      const beganMs = Date.now();
      await session.post("Profiler.enable");
      await session.post("Profiler.start");
      await untilOverOrGone(response, 1000 * Math.min(Math.max(asked, 0), CPU_SECONDS_MAX));
      const { profile } = await session.post("Profiler.stop");
      if (response.destroyed) return;
      await send(response, "profile", await encodeCpuProfile(profile, beganMs));
    } finally {
      isBusy = false;
    }
  };
}

function untilOverOrGone(response: HttpResponse, ms: number): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, ms);
    timer.unref();
    response.once("close", () => {
      clearTimeout(timer);
      resolve();
    });
  });
}

async function send(response: HttpResponse, name: string, profile: Uint8Array): Promise<void> {
  const bytes = await compress(profile);
  response.setHeader("Content-Disposition", `attachment; filename="${name}"`);
  response.setHeader("X-Content-Type-Options", "nosniff");
  respond(response, 200, "application/octet-stream", bytes);
}
