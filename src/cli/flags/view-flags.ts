// SPDX-License-Identifier: Apache-2.0

import type { View } from "../values/kubernetes-view.ts";
import { boolFlag, type Flags, type FlagValues } from "./flag.ts";

/** The flags of every command that shows Kubernetes objects to people. */
export const viewFlags: Flags = {
  "show-secrets": boolFlag("include the data of Kubernetes Secrets, as text"),
  "show-managed-fields": boolFlag("include the managedFields of Kubernetes objects"),
};

export function viewOf(values: FlagValues): View {
  return {
    showsSecrets: values.bool("show-secrets"),
    showsManagedFields: values.bool("show-managed-fields"),
  };
}
