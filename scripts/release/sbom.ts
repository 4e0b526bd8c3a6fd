// SPDX-License-Identifier: Apache-2.0

import type { Component } from "./components.ts";

/** A CycloneDX 1.5 document. It has no timestamp, so the same components give the same file. */
export function sbomText(version: string, components: readonly Component[]): string {
  const entry = ({ name, version, licence, purl }: Component) => ({
    type: name === "node" ? "platform" : "library",
    "bom-ref": purl,
    name,
    version,
    ...(licence !== undefined && { licenses: [{ expression: licence }] }),
    purl,
  });
  const licenses = [{ expression: "Apache-2.0" }];
  const document = {
    bomFormat: "CycloneDX",
    specVersion: "1.5",
    version: 1,
    metadata: { component: { type: "application", name: "etcdx", version, licenses } },
    components: components.map(entry),
  };
  return `${JSON.stringify(document, null, 2)}\n`;
}
