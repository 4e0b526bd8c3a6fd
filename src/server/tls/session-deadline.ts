// SPDX-License-Identifier: Apache-2.0

import type { X509Certificate } from "node:crypto";

/**
 * When the first CA expires on which a context's sessions may depend. OpenSSL does not verify a
 * resumed session again, and its ticket has no CAs, so all tickets must be discarded then.
 */
export class SessionDeadline {
  readonly #trusted: readonly X509Certificate[];
  #untilMs = Number.POSITIVE_INFINITY;

  constructor(trusted: readonly X509Certificate[]) {
    this.#trusted = trusted;
    this.#reset();
  }

  dependOn(authorities: readonly X509Certificate[]): void {
    for (const { validTo } of authorities)
      this.#untilMs = Math.min(this.#untilMs, Date.parse(validTo) || this.#untilMs);
  }

  /** Calls `discard` once after the deadline, and then begins anew. */
  check(discard: () => void): void {
    if (Date.now() <= this.#untilMs) return;
    discard();
    this.#reset();
  }

  #reset(): void {
    this.#untilMs = Number.POSITIVE_INFINITY;
    this.dependOn(this.#trusted.filter(({ validTo }) => Date.parse(validTo) >= Date.now()));
  }
}
