// SPDX-License-Identifier: Apache-2.0
//
// The API server keeps the node ports in use as a bitmap in one key, and before Kubernetes 1.33 also the
// addresses. It reads that key for each allocation, but corrects it only every three minutes.

import { BlockList, isIP } from "node:net";
import { binaryString, bytesOf } from "../base/binary-string.ts";
import { uncompressed } from "./compression.ts";
import { decodeKubernetes, objectRows } from "./decode.ts";
import { withValue } from "./part.ts";
import { envelopeOf, messagePart } from "./protobuf-parts.ts";
import { PROTOBUF, type Spec } from "./stored-object.ts";

/** Under the root. */
export const ALLOCATION_KEYS = [
  "ranges/servicenodeports",
  "ranges/serviceips",
  "ranges/secondaryserviceips",
];

export function nodePortsOf({ ports = [], healthCheckNodePort }: Spec): number[] {
  return [...ports.map(({ nodePort }) => nodePort), healthCheckNodePort].flatMap(
    (port) => port || [],
  );
}

/**
 * The bitmap with the ports and addresses of the `used` Services, and without the other ones of the `released`.
 * Undefined if it is already so, or is no bitmap.
 */
export function withAllocations(
  stored: Uint8Array,
  used: readonly Spec[],
  released: readonly Spec[],
): Uint8Array | undefined {
  const value = uncompressed(stored);
  const { kind, range, data = "" } = decodeKubernetes(value) ?? {};
  const isProtobuf = value[0] === PROTOBUF.charCodeAt(0);
  if (!isProtobuf || kind !== "RangeAllocation" || typeof range !== "string") return undefined;
  const bits = BigInt(`0x0${Buffer.from(String(data), "base64").toString("hex")}`);
  const maskOf = (specs: readonly Spec[]): bigint =>
    specs
      .flatMap((spec) => offsetsOf(spec, range))
      .reduce((sum, offset) => sum | (1n << BigInt(offset)), 0n);
  const wanted = (bits & ~maskOf(released)) | maskOf(used);
  if (wanted === bits) return undefined;
  const hex = wanted.toString(16);
  const bytes = Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, "hex");
  const { body, wrap } = envelopeOf(binaryString(value), PROTOBUF);
  const root = messagePart(body, "", objectRows("v1", kind), wrap);
  return bytesOf(withValue(root, ["data"], bytes).text);
}

/** @param range such as `30000-32767` or `10.96.0.0/12` */
function offsetsOf(spec: Spec, range: string): number[] {
  const [, first, last] = /^(\d+)-(\d+)$/.exec(range)?.map(Number) ?? [];
  if (first !== undefined && last !== undefined)
    return nodePortsOf(spec).flatMap((port) => (first <= port && port <= last ? port - first : []));
  const [base = "", length] = range.split("/");
  if (isIP(base) === 0) return [];
  const [family, subnet] = [isIP(base) === 4 ? "ipv4" : "ipv6", new BlockList()] as const;
  // Of IPv6, the bitmap has only the first 65,536 addresses.
  subnet.addSubnet(base, Math.max(Number(length), family === "ipv6" ? 112 : 0), family);
  const numberOf = (address: string): number =>
    family === "ipv4"
      ? address.split(".").reduce((sum, byte) => 256 * sum + Number(byte), 0)
      : Number(`0x0${address.split(":").at(-1)}`);
  return (spec.clusterIPs ?? [])
    .filter((address) => isIP(address) === isIP(base) && subnet.check(address, family))
    .map((address) => numberOf(address) - numberOf(base) - 1)
    .filter((offset) => offset >= 0);
}
