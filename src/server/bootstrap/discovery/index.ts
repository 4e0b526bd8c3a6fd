// SPDX-License-Identifier: Apache-2.0
/** How a new member finds the others if they are not configured. */
export { dnsMembers } from "./dns-members.ts";
export { registryMembers } from "./registry.ts";
