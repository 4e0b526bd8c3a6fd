// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import { requireServerPlatform } from "../../base/server-platform.ts";
import { threadCpuTimes } from "../../platform/cpu-times.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { osRandom } from "../../platform/os-random.ts";
import { SHARED_INTERVAL_MS, withSharedIntervals } from "../../platform/shared-intervals.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { systemTimers } from "../../platform/system-timers.ts";
import { trackWorkers } from "../../platform/thread-memory.ts";
import type { ServerConfig } from "../config/index.ts";
import { logDirectory, logEnd } from "./logs/start-log.ts";
import { MemberRun, type RunEnd } from "./member-run.ts";
import type { Platform } from "./platform.ts";
import { Ports } from "./ports.ts";

export function systemPlatform({ unsafeNoFsync, heartbeatIntervalMs }: ServerConfig): Platform {
  const disk = new NodeDisk({ neverSyncs: unsafeNoFsync });
  disk.prepareWrites();
  // Raft would miss a tick of another length whenever the shared wake-up came early.
  const canShare = heartbeatIntervalMs === SHARED_INTERVAL_MS;
  const timers = canShare ? withSharedIntervals(systemTimers, systemClock) : systemTimers;
  return { disk, clock: systemClock, cpuTimes: threadCpuTimes, timers, random: osRandom };
}

/** A running member. */
export interface RunningEtcd {
  /** The URLs for clients, with the real ports. */
  readonly clientUrls: readonly string[];
  readonly peerUrls: readonly string[];
  /** Takes over quota, compaction and limits from another configuration; the rest stays. */
  reconfigure(config: ServerConfig): void;
  /** Finishes what is in flight, closes everything and frees the ports. */
  stop(): Promise<void>;
  /** Resolves with the error when the member cannot go on; it has stopped answering by then. */
  readonly failed: Promise<Error>;
  /** Resolves when the member was removed from its cluster, and has stopped. */
  readonly removed: Promise<void>;
}

/**
 * Starts a member: takes the ports and the data directory, opens the store and the log, joins
 * raft, and resolves when it serves clients. Rejects with the cause when any of that fails, having
 * given back whatever was taken.
 */
export async function startEtcd(
  config: ServerConfig,
  logger: Logger,
  platform: Platform = systemPlatform(config),
): Promise<RunningEtcd> {
  requireServerPlatform();
  trackWorkers();
  logDirectory(platform.disk, config, logger);
  const ports = await Ports.open(config, logger);
  const etcd = new Etcd(config, logger, platform, ports);
  await etcd.start();
  return etcd;
}

/** A member with its ports. */
class Etcd implements RunningEtcd {
  readonly clientUrls: readonly string[];
  readonly peerUrls: readonly string[];
  readonly #config: ServerConfig;
  readonly #logger: Logger;
  readonly #ports: Ports;
  readonly #run: MemberRun;
  readonly #failure = Promise.withResolvers<Error>();
  readonly #removal = Promise.withResolvers<void>();
  #isStopping = false;

  constructor(config: ServerConfig, logger: Logger, platform: Platform, ports: Ports) {
    this.#config = config;
    this.#logger = logger;
    this.#ports = ports;
    this.#run = new MemberRun(config, logger, platform, ports);
    this.clientUrls = ports.clientUrls;
    this.peerUrls = ports.peerUrls;
  }

  get failed(): Promise<Error> {
    return this.#failure.promise;
  }

  get removed(): Promise<void> {
    return this.#removal.promise;
  }

  async start(): Promise<void> {
    try {
      await this.#run.start();
    } catch (error) {
      await this.#run.undo();
      await this.#ports.close();
      throw error;
    }
    const ended = (end: RunEnd): void => {
      if (!this.#isStopping) this.#finish(end);
    };
    this.#run.ended.then(ended, this.#failure.resolve);
  }

  #finish(end: RunEnd): void {
    this.#ports.close().catch(this.#failure.resolve);
    if (end.kind === "failed") this.#failure.resolve(end.error);
    else this.#run.undo().then(this.#removal.resolve, this.#failure.resolve);
  }

  reconfigure(config: ServerConfig): void {
    this.#run.reconfigure(config);
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    logEnd("closing", this.#config, this.#logger);
    const stopped = this.#ports.stop();
    await this.#run.stop();
    // Closes connections that still waited for the member to start.
    await this.#ports.close();
    await stopped;
    logEnd("closed", this.#config, this.#logger);
  }
}
