// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import { RenewedFiles } from "../../platform/renewed-files.ts";
import { type Identity, readIdentity, type TlsFiles } from "./identity-files.ts";

const CALLER = "tls/renewed-identity.ts";

/**
 * Certificates that are reloaded when their files change: new connections use the new ones, open
 * connections stay. A new set that does not match is refused completely.
 */
export class RenewedIdentity {
  readonly #files: RenewedFiles<Identity>;

  /** Throws a `TlsFilesError` if the files are unusable. */
  constructor(files: TlsFiles, logger: Logger) {
    const { certFile, keyFile, trustedCaFile, crlFile } = files;
    const fields = { "cert-file": certFile, "trusted-ca-file": trustedCaFile };
    this.#files = new RenewedFiles({
      paths: [certFile, keyFile, trustedCaFile, crlFile].filter((path) => path !== ""),
      parse: (read) => readIdentity(files, read),
      renewed: ({ notAfterMs }) => {
        const notAfter = Number.isFinite(notAfterMs) ? new Date(notAfterMs).toISOString() : "none";
        const told = { ...fields, "not-after": notAfter };
        logger.log("info", CALLER, "loaded new certificates", told);
      },
      failed: (error) => {
        const message = "cannot load the new certificates; keeping the old ones";
        logger.log("error", CALLER, message, { ...fields, error });
      },
    });
  }

  /** Checks the files now; this also happens periodically. */
  poll(): Promise<void> {
    return this.#files.poll();
  }

  get current(): Identity {
    return this.#files.current;
  }
}
