// SPDX-License-Identifier: Apache-2.0

import { pause, type Timers } from "../base/contracts/timers.ts";
import { addressOf } from "./name-resolver.ts";
import { systemTimers } from "./system-timers.ts";

/** The address of a host; rejects if it has none. */
type HostAddress = (host: string) => Promise<string>;

/**
 * The name of a new machine may be published late, so failed lookups are repeated after a second,
 * as in etcd, but no more than 30 times for all hosts together.
 */
const REPEATS_MAX = 30;
const GAP_MS = 1000;

export interface HostLookupOptions {
  readonly repeatsMax?: number;
  /** Hears of each failed lookup that is repeated. */
  readonly failed?: (host: string, error: string) => void;
  readonly address?: HostAddress;
  readonly timers?: Pick<Timers, "after">;
}

/** Looks up hosts by the system's rules, each once. */
export function createHostLookup(options: HostLookupOptions = {}): HostAddress {
  const { failed, address = addressOf, timers = systemTimers } = options;
  let repeats = options.repeatsMax ?? REPEATS_MAX;
  const find = async (host: string): Promise<string> => {
    for (;;) {
      try {
        return await address(host);
      } catch (cause) {
        const error = `lookup ${host}: ${reasonOf(cause)}`;
        if (repeats === 0) throw new Error(error, { cause });
        repeats--;
        failed?.(host, error);
        await pause(timers, GAP_MS);
      }
    }
  };
  const known = new Map<string, Promise<string>>();
  return (host) => {
    const found = known.get(host) ?? find(host);
    known.set(host, found);
    return found;
  };
}

function reasonOf(error: unknown): string {
  const { code } = error as NodeJS.ErrnoException;
  return code === "ENOTFOUND" ? "no such host" : String(code ?? error);
}
