// SPDX-License-Identifier: Apache-2.0
//
// The log lines of a start and a stop: etcd's, in its order, since people and tools look for them.

import { join } from "node:path";
import { ETCD_VERSION, withoutPatch } from "../../../api/versions.ts";
import type { Disk } from "../../../base/contracts/disk.ts";
import type { Logger } from "../../../base/contracts/logger.ts";
import { siBytes } from "../../../base/si-bytes.ts";
import { Wal } from "../../../core/wal/index.ts";
import type { DataPaths, MemberState } from "../../bootstrap/index.ts";
import { isSecure, type MemberUrl, type ServerConfig, type TlsConfig } from "../../config/index.ts";
import { hexId } from "../../peers/index.ts";
import type { Engines } from "../engines.ts";
import { logQuota } from "./quota-log.ts";
import { addressFields, settingsFields, textsOf } from "./settings-log.ts";

const CALLER = "assembly/logs/start-log.ts";
const REQUEST_BYTES_RECOMMENDED = 10 * 1024 * 1024;

/** Logs whether the directory contains a member, before it is changed. */
export function logDirectory(disk: Disk, { dataDir }: ServerConfig, logger: Logger): void {
  const isThere = disk.stat(dataDir)?.isDirectory === true;
  const isMember = isThere && disk.stat(join(dataDir, "member")) !== undefined;
  const text = isMember
    ? "server has already been initialized"
    : "Initialize and start etcd server";
  const fields = { "data-dir": dataDir, "dir-type": isMember ? "member" : "empty" };
  logger.log("info", CALLER, text, fields);
}

/** Logged before the ports of one kind are opened. */
export function logListeners(
  name: "peer" | "client",
  urls: readonly MemberUrl[],
  logger: Logger,
): void {
  const fields = { [`listen-${name}-urls`]: textsOf(urls) };
  logger.log("info", CALLER, `configuring ${name} listeners`, fields);
}

/** Logs the certificates of the ports, if any of them uses TLS. */
export function logTls(
  name: "peer" | "client",
  urls: readonly MemberUrl[],
  tls: TlsConfig,
  logger: Logger,
): void {
  if (!urls.some(isSecure)) return;
  const info =
    `cert = ${tls.certFile}, key = ${tls.keyFile}, client-cert=${tls.clientCertFile}, ` +
    `client-key=${tls.clientKeyFile}, trusted-ca = ${tls.trustedCaFile}, ` +
    `client-cert-auth = ${tls.clientCertAuth}, crl-file = ${tls.crlFile}`;
  const fields = { "tls-info": info, "cipher-suites": tls.ciphers };
  logger.log("info", CALLER, `starting with ${name} TLS`, fields);
}

export function logSettings(
  disk: Disk,
  config: ServerConfig,
  paths: DataPaths,
  logger: Logger,
): void {
  const fields = settingsFields(config, paths, Wal.exists(disk, paths.wal));
  logger.log("info", CALLER, "starting an etcd server", fields);
  const { maxRequestBytes } = config;
  if (maxRequestBytes <= REQUEST_BYTES_RECOMMENDED) return;
  logger.log("warn", CALLER, "exceeded recommended request limit", {
    "max-request-bytes": maxRequestBytes,
    "max-request-size": siBytes(maxRequestBytes),
    "recommended-request-bytes": REQUEST_BYTES_RECOMMENDED,
    "recommended-request-size": siBytes(REQUEST_BYTES_RECOMMENDED),
  });
}

/** Logs the state of the store, and its quota. */
export function logStore(
  config: ServerConfig,
  { store, quota }: Pick<Engines, "store" | "quota">,
  logger: Logger,
): void {
  if (config.authToken.kind === "simple") {
    logger.log("warn", CALLER, "simple token is not cryptographically signed");
  }
  logger.log("info", CALLER, "kvstore restored", { "current-rev": store.currentRevision });
  logQuota(logger, quota.bytes, config);
}

/** Logged when the member begins to talk to the others. */
export function logBeginning(
  config: ServerConfig,
  { identity, membership }: MemberState,
  logger: Logger,
): void {
  const id = { "local-member-id": hexId(identity.memberId) };
  const { clusterVersion } = membership;
  const before = membership.member(identity.memberId)?.name ?? "";
  if (before !== "" && before !== config.name) {
    logger.log("warn", CALLER, `--data-dir belongs to the member ${before}, not ${config.name}`, {
      ...id,
      "data-dir": config.dataDir,
      "next-step":
        "if this is a mistake, stop it and give each member its own directory; otherwise the " +
        "member has the new name from now on",
    });
  }
  logger.log("info", CALLER, "starting etcd server", {
    ...id,
    "local-server-version": ETCD_VERSION,
    ...(clusterVersion === undefined ? {} : { "cluster-id": hexId(identity.clusterId) }),
    "cluster-version":
      clusterVersion === undefined ? "to_be_decided" : withoutPatch(clusterVersion),
  });
  logTls(
    "client",
    [...config.listenClientUrls, ...config.listenClientHttpUrls],
    config.clientTls,
    logger,
  );
  const fields = { ...id, ...addressFields(config) };
  logger.log("info", CALLER, "now serving peer/client/metrics", fields);
  for (const { host: address } of config.listenPeerUrls) {
    logger.log("info", CALLER, "serving peer traffic", { address });
  }
}

/** Logged when clients are served. */
export function logServing(config: ServerConfig, logger: Logger): void {
  logger.log("info", CALLER, "ready to serve client requests");
  const { listenClientUrls, listenClientHttpUrls, listenMetricsUrls } = config;
  const isShared = listenClientHttpUrls.length === 0;
  const tell = (urls: readonly MemberUrl[], traffic: string): void => {
    for (const url of urls) {
      const how = isSecure(url) ? "securely" : "insecurely; this is strongly discouraged!";
      const fields = { traffic, address: url.host };
      logger.log("info", CALLER, `serving client traffic ${how}`, fields);
    }
  };
  tell(listenClientUrls, isShared ? "grpc+http" : "grpc");
  tell(listenClientHttpUrls, "http");
  for (const { text: address } of listenMetricsUrls) {
    logger.log("info", CALLER, "serving metrics", { address });
  }
}

export function logEnd(what: "closing" | "closed", config: ServerConfig, logger: Logger): void {
  logger.log("info", CALLER, `${what} etcd server`, {
    name: config.name,
    "data-dir": config.dataDir,
    "advertise-peer-urls": textsOf(config.advertisePeerUrls),
    "advertise-client-urls": textsOf(config.advertiseClientUrls),
  });
}
