// SPDX-License-Identifier: Apache-2.0

import {
  checkBindUrls,
  checkHostUrls,
  joinUrls,
  type MemberUrl,
} from "../../base/cluster-urls/index.ts";
import { goQuote } from "../../base/go-quote.ts";
import { auditProblem, wildcardPrefixes } from "./audit-config.ts";
import { retentionDoubt } from "./auto-compaction.ts";
import { backupProblem } from "./backup-config.ts";
import { clusterVersionMaxProblem } from "./cluster-version-max.ts";
import type { ConfigLine } from "./config-line.ts";
import { checkDiscovery } from "./discovery-config.ts";
import {
  INITIAL_CORRUPT_CHECK,
  LEASE_CHECKPOINT,
  LEASE_CHECKPOINT_PERSIST,
  switchedOn,
} from "./feature-gates.ts";
import { flagTable } from "./flag-table.ts";
import { readLogRotation } from "./log-rotation.ts";
import { memoryLimitProblem } from "./memory-limit.ts";
import { quotaDoubts, quotaProblem } from "./quotas.ts";
import { rateLimitDoubts, rateLimitProblem } from "./rate-limits.ts";
import { DOUBTFUL_RULE } from "./rule-flags.ts";
import type { LoggingConfig, LogThreshold } from "./server-config.ts";
import type { Settings } from "./settings.ts";
import { tlsRangeProblem, tlsVersionProblem } from "./tls-config.ts";

const CALLER = "config/validate.ts";
const ELECTION_TIMEOUT_MS_MAX = 50_000n;
/** Calls among a million. */
const SAMPLING_RATE_MAX = 1_000_000n;
/** The default of `--name`. */
export const DEFAULT_NAME = "default";
/** The error that etcd logs twice. */
export const ADVERTISE_CLIENT_URLS_MISSING =
  "--advertise-client-urls is required when --listen-client-urls is set explicitly";

/** The error for a word that is no flag. */
export function wordRefusal(word: string): string {
  return `${goQuote(word)} is not a valid flag`;
}

/** Whether clients would get the default address although the member listens elsewhere. */
export function lacksAdvertised(settings: Settings): boolean {
  if (settings.bool("observer")) return false;
  return settings.isSet("listen-client-urls") && !settings.isSet("advertise-client-urls");
}

export type LoggingResult =
  | { readonly kind: "ok"; readonly logging: LoggingConfig }
  /** The configuration is refused with this text. */
  | { readonly kind: "refused"; readonly error: string }
  /** etcd panics: exit code 2 and this text. */
  | { readonly kind: "panic"; readonly error: string };

const thresholds: ReadonlyMap<string, LogThreshold> = new Map([
  ["", "info"],
  ["debug", "debug"],
  ["info", "info"],
  ["warn", "warn"],
  ["warning", "warn"],
  ["error", "error"],
  ["dpanic", "dpanic"],
  ["panic", "panic"],
  ["fatal", "fatal"],
]);

/** What a person at a terminal reads while no logging option says something else. */
const FOR_PERSON: LoggingConfig = { level: "warn", format: "short", outputs: ["stderr"] };

/** Checks the logging options, which etcd looks at before all others. */
export function checkLogging(settings: Settings, isForPerson = false): LoggingResult {
  const isChosen = flagTable.some(({ name, group }) => group === "logging" && settings.isSet(name));
  if (isForPerson && !isChosen) return { kind: "ok", logging: FOR_PERSON };
  const logger = settings.text("logger");
  if (logger === "capnslog") {
    return { kind: "refused", error: "--logger=capnslog is removed in v3.5" };
  }
  if (logger !== "zap") {
    return { kind: "refused", error: `unknown logger option ${goQuote(logger)}` };
  }
  const given = settings.list("log-outputs");
  const outputs = given.length === 0 ? ["default"] : given;
  if (outputs.length > 1 && outputs.includes("default")) {
    return { kind: "refused", error: 'multi logoutput for "default" is not supported yet' };
  }
  if (outputs.length > 1 && outputs.includes("systemd/journal")) {
    const error =
      `running with systemd/journal but other '--log-outputs' values ` +
      `([${outputs.map(goQuote).join(" ")}]) are configured with 'default'; ` +
      "override 'default' value with something else";
    return { kind: "refused", error };
  }
  const levelText = settings.text("log-level");
  const level = thresholds.get(levelText) ?? thresholds.get(levelText.toLowerCase());
  if (level === undefined) {
    return { kind: "panic", error: `panic: unrecognized level: ${goQuote(levelText)}` };
  }
  const format = settings.text("log-format") || "json";
  if (format !== "json" && format !== "console") {
    const error = `unknown log format: ${format}, supported values json, console`;
    return { kind: "refused", error };
  }
  const rotated = readLogRotation(settings, outputs);
  if (!rotated.ok) return { kind: "refused", error: rotated.error };
  const { rotation } = rotated;
  return { kind: "ok", logging: { level, format, outputs: mergeOutputs(outputs), rotation } };
}

/** `/dev/null` silences everything; otherwise sorted, without duplicates, `default` is stderr. */
function mergeOutputs(outputs: readonly string[]): readonly string[] {
  if (outputs.includes("/dev/null")) return ["/dev/null"];
  return [...new Set(outputs.map((path) => (path === "default" ? "stderr" : path)))].sort();
}

/**
 * Whatever else does not hold, in etcd's order and with its texts; etcd stops at the first.
 * Warnings that come up on the way are added to `lines`. `advertiseClientUrls` is undefined when
 * they are missing.
 */
export function* settingsProblems(
  settings: Settings,
  advertiseClientUrls: readonly MemberUrl[] | undefined,
  lines: ConfigLine[],
): Generator<string, void> {
  const warn = (message: string, fields: ConfigLine["fields"] = {}): void => {
    lines.push({ level: "warn", caller: CALLER, message, fields, early: false });
  };
  for (const name of ["listen-peer-urls", "listen-client-urls", "listen-client-http-urls"]) {
    yield* found(checkBindUrls(settings.urls(name)));
  }
  if (settings.urls("listen-client-http-urls").length === 0) {
    warn("Running http and grpc server on single port. This is not recommended for production.");
  }
  yield* advertisedProblems(settings, advertiseClientUrls ?? []);
  yield* found(checkDiscovery(settings));
  yield* found(checkClusterState(settings));
  if (settings.bool("observer")) yield* found(checkObserver(settings, warn));
  yield* found(clusterVersionMaxProblem(settings));
  yield* found(checkTimes(settings));
  if (advertiseClientUrls === undefined) yield ADVERTISE_CLIENT_URLS_MISSING;
  yield* found(checkAutoCompactionMode(settings));
  for (const doubt of found(retentionDoubt(settings))) warn(doubt);
  yield* found(checkTracing(settings));
  yield* found(checkGates(settings.list("feature-gates")));
  yield* found(checkTlsVersions(settings));
  yield* found(backupProblem(settings));
  yield* found(memoryLimitProblem(settings));
  yield* found(rateLimitProblem(settings));
  yield* found(quotaProblem(settings));
  for (const doubt of [...rateLimitDoubts(settings), ...quotaDoubts(settings)])
    warn(DOUBTFUL_RULE, doubt);
  yield* found(auditProblem(settings));
  const prefixes = wildcardPrefixes(settings);
  if (prefixes.length > 0)
    warn("--audit-log-read-prefixes takes * literally unless it stands alone; remove it", {
      prefixes,
    });
  if (settings.text("name") === DEFAULT_NAME) {
    warn(
      "it isn't recommended to use default name, please set a value for --name. " +
        "Note that etcd might run into issue when multiple members have the same default name",
      { name: DEFAULT_NAME },
    );
  }
}

function found(problem: string | undefined): readonly string[] {
  return problem === undefined ? [] : [problem];
}

/** A voter that gets `--observer` by mistake must still start, so its usual options only cause warnings. */
function checkObserver(settings: Settings, warn: (message: string) => void): string | undefined {
  if (settings.isSet("rejoin") && settings.bool("rejoin"))
    warn("--rejoin is off with --observer, which changes no members");
  if (settings.list("feature-gates").includes(switchedOn(INITIAL_CORRUPT_CHECK)))
    warn(
      `${INITIAL_CORRUPT_CHECK} is off with --observer: the voters would read their whole stores`,
    );
  if (!settings.bool("force-new-cluster")) return undefined;
  return "--observer excludes --force-new-cluster: restore the cluster from the observer's backups instead";
}

function checkGates(gates: readonly string[]): string | undefined {
  if (!gates.includes(switchedOn(LEASE_CHECKPOINT_PERSIST))) return undefined;
  if (gates.includes(switchedOn(LEASE_CHECKPOINT))) return undefined;
  return (
    `enabling feature gate ${LEASE_CHECKPOINT_PERSIST} requires ` +
    `enabling feature gate ${LEASE_CHECKPOINT}`
  );
}

function checkTracing(settings: Settings): string | undefined {
  if (!settings.bool("enable-distributed-tracing")) return undefined;
  const rate = settings.integer("distributed-tracing-sampling-rate");
  if (rate >= 0n && rate <= SAMPLING_RATE_MAX) return undefined;
  const rule = rate < 0n ? "positive" : `less than ${SAMPLING_RATE_MAX}`;
  return `distributed tracing configurition is not valid: (tracing sampling rate must be ${rule})`;
}

function checkAutoCompactionMode(settings: Settings): string | undefined {
  const mode = settings.text("auto-compaction-mode");
  if (mode === "periodic" || mode === "revision") return undefined;
  if (mode === "") return "undefined auto-compaction-mode";
  return `unknown auto-compaction-mode ${goQuote(mode)}`;
}

function* advertisedProblems(
  settings: Settings,
  advertiseClientUrls: readonly MemberUrl[],
): Generator<string, void> {
  const peerUrls = settings.urls("initial-advertise-peer-urls");
  const peerError = checkHostUrls(peerUrls);
  if (peerError !== undefined) {
    const list = goQuote(joinUrls(peerUrls));
    yield `--initial-advertise-peer-urls ${list} must be "host:port" (${peerError})`;
  }
  const clientError = checkHostUrls(advertiseClientUrls);
  if (clientError === undefined) return;
  const list = goQuote(joinUrls(advertiseClientUrls));
  const forms = '"host:port", "unix:/path/to/socket" or "unixs:/path/to/socket"';
  yield `--advertise-client-urls ${list} must be in the format ${forms} (${clientError})`;
}

function checkClusterState(settings: Settings): string | undefined {
  const state = settings.text("initial-cluster-state");
  if (state === "new" || state === "existing") return undefined;
  return `unexpected clusterState ${goQuote(state)}`;
}

function checkTlsVersions(settings: Settings): string | undefined {
  const [min, max] = [settings.text("tls-min-version"), settings.text("tls-max-version")];
  return (
    tlsVersionProblem(min) ??
    tlsVersionProblem(max) ??
    tlsRangeProblem(min, max, settings.list("cipher-suites"))
  );
}

function checkTimes(settings: Settings): string | undefined {
  const heartbeat = settings.integer("heartbeat-interval");
  const election = settings.integer("election-timeout");
  if (heartbeat === 0n) return "--heartbeat-interval must be >0 (set to 0ms)";
  if (election === 0n) return "--election-timeout must be >0 (set to 0ms)";
  if (5n * heartbeat > election) {
    return (
      `--election-timeout[${election}ms] should be at least as 5 times ` +
      `as --heartbeat-interval[${heartbeat}ms]`
    );
  }
  if (election > ELECTION_TIMEOUT_MS_MAX) {
    const limit = `${ELECTION_TIMEOUT_MS_MAX}ms`;
    return `--election-timeout[${election}ms] is too long, and should be set less than ${limit}`;
  }
  return undefined;
}
