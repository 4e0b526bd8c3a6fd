// SPDX-License-Identifier: Apache-2.0

import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";

const RENEW_MS = 30 * 24 * 60 * 60 * 1000;

/** Whether a start keeps this self-signed certificate: it is complete, and does not expire soon. */
export function isReusable(certFile: string, nowMs: number): boolean {
  try {
    const { validTo } = new X509Certificate(readFileSync(certFile));
    return Date.parse(validTo) > nowMs + RENEW_MS;
  } catch {
    return false;
  }
}
