// SPDX-License-Identifier: Apache-2.0

import { textFlag } from "../../cli/flags/flag.ts";

const DURATION = { valueWord: "duration" };

/** The server's flags that `observe` and `backup` both have. */
export const backupFlags = {
  "backup-dir": textFlag("directory for backups and the archive; DATA_DIR/backups by default"),
  "backup-interval": textFlag("time between two backups; 1h by default", DURATION),
  "backup-keep": textFlag("number of backups to keep; 48 by default", { valueWord: "int" }),
  "backup-to": textFlag("URL of a bucket to upload all files to"),
  "backup-recipients": textFlag("public keys of age to encrypt all files to"),
  "archive-interval": textFlag(
    "time between two segments of the archive; 10s by default",
    DURATION,
  ),
};

/** The flags that go to the server under the same names. */
export const serverFlags = {
  name: textFlag("name in the member list; observer by default"),
  "peer-cert-file": textFlag("certificate for the peer port, and for connections to the voters"),
  "peer-key-file": textFlag("key of that certificate"),
  "peer-trusted-ca-file": textFlag("CA bundle of the members' peer certificates"),
  "listen-client-urls": textFlag(
    "URLs for doctor and metrics, by default one port below --peer-url; setting it allows reads of keys and snapshots there",
  ),
  "listen-metrics-urls": textFlag("further URLs for /metrics and /health"),
  "max-learners": textFlag("the voters' limit of learners, unless it is on their command line"),
  ...backupFlags,
};
