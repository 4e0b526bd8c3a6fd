// SPDX-License-Identifier: Apache-2.0
/**
 * The configuration of a server. One table of options (`flag-table.ts`) drives flags, `ETCD_`
 * variables, the YAML or JSON file, the help and the documents. `evaluate.ts` goes through them in
 * etcd's order: `loadServerConfig` stops at the first problem, as a start does, `checkConfig` gets
 * all of them.
 *
 * Invariants:
 * - Precedence is etcd's: with a configuration file nothing else counts; otherwise the command
 *   line, then the environment, then the default. A variable for a flag that was also given is
 *   fatal.
 * - A `ServerConfig` is checked, complete and frozen. Its input comes by arguments alone.
 * - Options without an effect here are accepted, and the server log names them.
 *
 * Not here: what only a start on this machine shows, such as ports and permissions (`server/assembly`), and
 * the options of the proxies (`server/proxy`, `server/gateway`).
 */
export {
  checkInitialCluster,
  compareUrls,
  type HostAddress,
  type InitialCluster,
  isLoopback,
  isSecure,
  joinUrls,
  type MemberUrl,
  parseInitialCluster,
  parseMemberUrls,
} from "../../base/cluster-urls/index.ts";
export type { AuditConfig } from "./audit-config.ts";
export type { BackendTuning } from "./backend-tuning.ts";
export {
  type ConfigReport,
  type ConfigRow,
  checkConfig,
  isConfigQuestion,
} from "./check-config.ts";
export { isHelpRequest } from "./command-line.ts";
export type { ConfigLine } from "./config-line.ts";
export type { DiscoveryConfig } from "./discovery-config.ts";
export type { Environment } from "./environment.ts";
export { changedGates } from "./feature-gates.ts";
export { grpcKeepalive } from "./finish.ts";
export { helpSections } from "./help.ts";
export { ExitCode, type LoadedExit, type LoadedRun, loadServerConfig } from "./load.ts";
export { matcherOf, type RateLimitConfig, type RateRule } from "./rate-limits.ts";
export { DOUBTFUL_RULE } from "./rule-flags.ts";
export type {
  AutoCompactionConfig,
  LoggingConfig,
  ServerConfig,
  TracingConfig,
} from "./server-config.ts";
export {
  cipherProblem,
  cipherWarning,
  type TlsConfig,
  tlsCipher,
  tlsRangeProblem,
  tlsVersion,
  tlsVersionProblem,
} from "./tls-config.ts";
