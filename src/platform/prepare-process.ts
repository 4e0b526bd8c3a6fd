// SPDX-License-Identifier: Apache-2.0

import { setDefaultAutoSelectFamilyAttemptTimeout } from "node:net";
import { leaveRemovedDirectory } from "../base/working-directory.ts";

/**
 * The time for connecting to each address of a host. By default, Node abandons all but the last
 * after 250 or 500 ms. On a slow network, that is too short for an IPv4 address that is followed by
 * an unreachable IPv6 one.
 */
const ADDRESS_MS_MAX = 1000;

/** What each of our programs does first. */
export function prepareProcess(): void {
  setDefaultAutoSelectFamilyAttemptTimeout(ADDRESS_MS_MAX);
  leaveRemovedDirectory();
}
