// SPDX-License-Identifier: Apache-2.0

import type { Access } from "./access.ts";
import { KeysScreen } from "./keys/keys-screen.ts";
import { LeasesScreen } from "./leases-screen.ts";
import { LoadScreen } from "./load/load-screen.ts";
import type { Screen } from "./screen.ts";
import { UsersScreen } from "./users-screen.ts";
import { WatchScreen } from "./watch-screen.ts";

/** The screens after the cluster's, in the order of their numbers. */
export function furtherScreens(access: Access): Screen[] {
  const keys = new KeysScreen(access);
  const watch = new WatchScreen(access, () => keys.place);
  return [keys, new LeasesScreen(access), watch, new UsersScreen(access), new LoadScreen(access)];
}
