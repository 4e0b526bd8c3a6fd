// SPDX-License-Identifier: Apache-2.0

// Replaces src/platform/tls/x509-library.ts in the client library: a `require` that bundlers can follow.
exports.x509Library = () => require("./x509.cjs").x509;
exports.asn1Library = () => require("./x509.cjs").asn1;
