// SPDX-License-Identifier: Apache-2.0

/**
 * What `etcdx server` shows on a terminal while no logging option is set. Logs in other formats, and
 * all logs under the name `etcd`, keep etcd's lines.
 */
import { resolve } from "node:path";
import { ETCD_VERSION, ETCDX_VERSION } from "../../api/versions.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { shellWord } from "../../base/shell-word.ts";
import { escapeForTerminal } from "../../base/terminal-text.ts";
import { isLoopback, type ServerConfig } from "../../server/config/index.ts";

/** The beginnings of etcd's warnings about defaults that are harmless while no other machine can connect. */
const PRODUCTION_WARNINGS = [
  "Running http and grpc server on single port",
  "it isn't recommended to use default name",
  "'data-dir' was empty",
  "simple token is not cryptographically signed",
];
/** The lines for a peer port or data that cannot be opened. The start then fails, and prints the same error. */
const REPEATED_ERRORS = ["creating peer listener failed", "bootstrap failed"];

function isLocal(config: ServerConfig): boolean {
  const { listenClientUrls, listenClientHttpUrls, listenPeerUrls } = config;
  const urls = [...listenClientUrls, ...listenClientHttpUrls, ...listenPeerUrls];
  return urls.every(isLoopback);
}

/** Whether a line of the log is shown. */
export function isShown(config: ServerConfig, message: string): boolean {
  if (config.logging.format !== "short") return true;
  if (REPEATED_ERRORS.includes(message)) return false;
  return !PRODUCTION_WARNINGS.some((start) => message.startsWith(start)) || !isLocal(config);
}

export function shownLines(config: ServerConfig, logger: Logger): Logger {
  if (config.logging.format !== "short") return logger;
  return {
    get dropped() {
      return logger.dropped ?? 0;
    },
    enabled: (level) => logger.enabled(level),
    log: (level, caller, message, fields) => {
      if (isShown(config, message)) logger.log(level, caller, message, fields);
    },
  };
}

/** The release, the directory, the URLs, and for a local member without TLS a command to try. */
export function readyText(config: ServerConfig): string {
  const served = config.isObserver ? config.listenClientUrls : config.advertiseClientUrls;
  const urls = served.map(({ text }) => text).join(" ");
  const lines = [
    `etcdx ${ETCDX_VERSION}, compatible with etcd ${ETCD_VERSION}`,
    `data in ${resolve(config.dataDir)}`,
    `ready in ${(performance.now() / 1000).toFixed(1)} s on ${urls}`,
  ];
  const plain = config.listenClientUrls.find(({ scheme, port }) => scheme === "http" && port !== 0);
  if (plain !== undefined && isLocal(config) && !config.isObserver) {
    // Without the scheme, a shell that has the variables of `etcdx dev` would use TLS.
    const endpoint = shellWord(`http://${plain.host}`);
    const command = `${shellWord(programPath())} ctl --endpoints=${endpoint} put greeting hello`;
    lines.push("", "In another terminal, try:", `  ${command}`);
  }
  return lines.map((line) => `${escapeForTerminal(line)}\n`).join("");
}

/** `npm start` runs a checkout's program, which is not on the path. */
function programPath(): string {
  return process.env["npm_lifecycle_event"] === "start" ? (process.argv[1] ?? "etcdx") : "etcdx";
}
