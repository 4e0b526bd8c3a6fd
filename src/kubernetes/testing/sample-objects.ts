// SPDX-License-Identifier: Apache-2.0
//
// One small object in both encodings of kube-apiserver.

import { WireWriter } from "../../base/wire-writer.ts";

export interface Sample {
  readonly uid: string;
  readonly generation: number;
  /** `replicas`, `image`, `future` for a field that no table has, and labels by any other name. */
  readonly fields: Readonly<Record<string, number | undefined>>;
  readonly owner?: string;
  readonly finalizer?: string;
  readonly minReadySeconds?: number;
  readonly progressDeadlineSeconds?: number;
}

export type Field = readonly [number, string | number | Uint8Array | undefined];

export function message(...fields: readonly Field[]): Uint8Array {
  const writer = new WireWriter();
  for (const [number, value] of fields) {
    if (value === undefined) continue;
    writer.uint32((number << 3) | (typeof value === "number" ? 0 : 2));
    if (typeof value === "number") writer.number64(value);
    else writer.bytes(typeof value === "string" ? Buffer.from(value) : value);
  }
  return writer.view();
}

function split({ fields: { replicas, image, future, ...labels } }: Sample) {
  const entries = Object.entries(labels).filter(([, value]) => value !== undefined);
  const sorted = entries.sort().map(([name, value]) => [name, `${value}`] as const);
  return { replicas, image: `web:${image}`, future, labels: sorted };
}

export function deployment(sample: Sample): Uint8Array {
  const { replicas, image, future, labels } = split(sample);
  const metadata = message(
    [1, "web"],
    [5, sample.uid],
    [7, sample.generation],
    ...labels.map(([name, value]): Field => [11, message([1, name], [2, value])]),
    [13, sample.owner && message([4, sample.owner])],
    [14, sample.finalizer],
  );
  const template = message([2, message([2, message([1, "c"], [2, image])])]);
  return protobufObject(
    "apps/v1",
    "Deployment",
    [1, metadata],
    [
      2,
      message(
        [1, replicas],
        [3, template],
        [5, sample.minReadySeconds],
        [9, sample.progressDeadlineSeconds],
        [99, future],
      ),
    ],
  );
}

export function protobufObject(apiVersion: string, kind: string, ...fields: readonly Field[]) {
  const envelope = message([1, message([1, apiVersion], [2, kind])], [2, message(...fields)]);
  return Buffer.concat([Buffer.from("k8s\0"), envelope]);
}

export function customResource(sample: Sample): Uint8Array {
  const { labels, ...spec } = split(sample);
  const { uid, generation } = sample;
  const metadata = {
    generation,
    labels: labels.length === 0 ? undefined : Object.fromEntries(labels),
    uid,
  };
  return Buffer.from(`${JSON.stringify({ apiVersion: "a.b/v1", kind: "W", metadata, spec })}\n`);
}
