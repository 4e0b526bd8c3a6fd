// SPDX-License-Identifier: Apache-2.0

import type { FlagValues } from "../flags/flag.ts";

/** A value as text for people, and as a field of a record. */
export interface SpelledValue {
  readonly text: Uint8Array;
  readonly member: Uint8Array | object;
}

/** Formats values: unchanged, or with `--decode k8s` as Kubernetes objects. */
export async function valueSpelling(
  values: FlagValues,
): Promise<(value: Uint8Array) => SpelledValue> {
  if (values.text("decode") === "") return (value) => ({ text: value, member: value });
  const { decodeKubernetes, kubernetesText } = await import("../../kubernetes/decode.ts");
  return (value) => ({ text: kubernetesText(value), member: decodeKubernetes(value) ?? value });
}
