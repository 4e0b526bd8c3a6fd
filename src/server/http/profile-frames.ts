// SPDX-License-Identifier: Apache-2.0
//
// V8 names a frame only by its function, and locates it in the bundle. pprof adds up equal names,
// so every `send`, `#run` and anonymous function would be one row.

import { readFile } from "node:fs/promises";
import type { Runtime } from "node:inspector";
import { SourceMap } from "node:module";
import { basename, extname, isAbsolute } from "node:path";

export interface Frame {
  readonly name: string;
  readonly file: string;
  readonly line: number;
}

export class FrameNames {
  /** By the script's URL. */
  readonly #maps = new Map<string, SourceMap | undefined>();

  /** Reads the source maps that lie next to the frames' scripts, one per event-loop iteration. */
  static async load(frames: Iterable<Runtime.CallFrame>): Promise<FrameNames> {
    const names = new FrameNames();
    for (const { url } of frames) {
      if (!names.#maps.has(url)) names.#maps.set(url, await sourceMapOf(url));
    }
    return names;
  }

  /** Names a function as Go does, `file.function`; an anonymous one also by its line. */
  of(frame: Runtime.CallFrame, caller: Runtime.CallFrame | undefined): Frame {
    const { functionName, url, lineNumber, columnNumber } = frame;
    if (url === "") return { name: nativeName(functionName, caller), file: "", line: 0 };
    const entry = this.#maps.get(url)?.findEntry(lineNumber, columnNumber);
    const isMapped = entry !== undefined && "originalSource" in entry;
    const file = isMapped ? entry.originalSource.replace(/^(\.\.\/)+/, "") : url;
    const line = (isMapped ? entry.originalLine : lineNumber) + 1;
    const name = `${basename(file, extname(file))}.${functionName || `func${line}`}`;
    return { name, file, line };
  }
}

/** All functions of all native addons share one entry point, which V8 names after any of them. */
function nativeName(name: string, caller: Runtime.CallFrame | undefined): string {
  if (caller?.url.includes("/node_modules/lmdb/") === true) return "lmdb (native)";
  return name || "(native)";
}

async function sourceMapOf(url: string): Promise<SourceMap | undefined> {
  if (!url.startsWith("file:") && !isAbsolute(url)) return undefined;
  try {
    const path = url.startsWith("file:") ? new URL(`${url}.map`) : `${url}.map`;
    return new SourceMap(JSON.parse(await readFile(path, "utf8")));
  } catch {
    // Only the bundle has maps.
    return undefined;
  }
}
