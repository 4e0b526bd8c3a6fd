// SPDX-License-Identifier: Apache-2.0

import { resolve } from "node:path";
import { BUCKET_URL_ADVICE, parseBucketUrl } from "../../base/bucket-url.ts";
import { ageKeyKind, recipientsProblem } from "../../platform/age-keys.ts";
import type { BackupConfig } from "../../recovery/files/index.ts";
import type { Settings } from "./settings.ts";

/** Undefined without `--backup-dir`. */
export function readBackups(settings: Settings): BackupConfig | undefined {
  const directory = settings.text("backup-dir");
  if (directory === "") return undefined;
  return {
    directory: resolve(directory),
    intervalMs: settings.durationMs("backup-interval"),
    keep: Number(settings.integer("backup-keep")) || Number.POSITIVE_INFINITY,
    command: settings.text("backup-command"),
    bucket: settings.text("backup-to"),
    archiveIntervalMs: settings.bool("archive")
      ? settings.durationMs("archive-interval")
      : undefined,
    recipients: settings.list("backup-recipients").map((text) => text.trim()),
  };
}

export function backupProblem(settings: Settings): string | undefined {
  const backups = readBackups(settings);
  if (settings.isSet("archive-interval") && !settings.isSet("archive"))
    return "--archive-interval needs --archive";
  if (backups === undefined) {
    const flag = settings.bool("archive")
      ? "archive"
      : ["backup-command", "backup-recipients", "backup-to"].find((name) => settings.isSet(name));
    return flag && `--${flag} needs --backup-dir`;
  }
  if (settings.isSet("backup-to") && parseBucketUrl(backups.bucket) === undefined)
    return `--backup-to is not the URL of a bucket: ${BUCKET_URL_ADVICE}`;
  if (backups.intervalMs < 1000) return "--backup-interval must be 1s or more";
  if ((backups.archiveIntervalMs ?? 100) < 100) return "--archive-interval must be 100ms or more";
  // An unset shell variable must not turn encryption off.
  const isEmpty = settings.isSet("backup-recipients") && backups.recipients.length === 0;
  // The value is not repeated: it may be a private key.
  const wrong = isEmpty ? 0 : backups.recipients.findIndex((text) => ageKeyKind(text) !== "public");
  if (wrong < 0) return recipientsProblem(backups.recipients);
  return (
    `--backup-recipients: value ${wrong + 1} is not a public key of age (age1...); ` +
    "print one with age-keygen -y KEY_FILE"
  );
}
