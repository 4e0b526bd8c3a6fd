// SPDX-License-Identifier: Apache-2.0
//
// Name constraints (RFC 5280, 4.2.1.10) as Go applies them: only to alternative names, and a domain
// includes its subdomains for every kind of name.

import { isIP } from "node:net";
import type { GeneralName, NameConstraints } from "./certificate-fields.ts";

/** Labels of printable characters, none of them empty. */
const DOMAIN = /^[!-\-/-~]+(?:\.[!-\-/-~]+)*$/;
const MAILBOX = /^([\w!#$%&'*+/=?^`{|}~-]+(?:\.[\w!#$%&'*+/=?^`{|}~-]+)*)@([^@]+)$/;
const URI_HOST = /^[a-z][a-z\d+.-]*:\/\/(?:[\w.~:-]*@)?([\w.*~-]+)(?::\d*)?(?:[/?#]|$)/i;
const MAPPED_IPV4 = Buffer.from("00000000000000000000ffff", "hex");

/** The first name that the constraints do not allow, or that cannot be compared with them. */
export function forbiddenName(
  names: readonly GeneralName[],
  { permitted, excluded }: NameConstraints,
): GeneralName | undefined {
  return names.find((name) => {
    if (name.kind === "other") return false;
    const isSameKind = ({ kind }: GeneralName): boolean => kind === name.kind;
    const [allowed, denied] = [permitted.filter(isSameKind), excluded.filter(isSameKind)];
    if (!isComparable(name)) return true;
    if (allowed.length > 0 && !allowed.some((subtree) => contains(subtree, name))) return true;
    return denied.some((subtree) => contains(subtree, name) || mayStandFor(name, subtree));
  });
}

/** A malformed exclusion would exclude nothing. */
export function isValidSubtree(subtree: GeneralName): boolean {
  const { kind, bytes } = subtree;
  const text = bytes.toString("latin1");
  if (kind === "other") return true;
  if (kind === "ip") {
    const mask = [...bytes.subarray(bytes.length / 2)];
    const bits = mask.map((byte) => byte.toString(2).padStart(8, "0")).join("");
    return [8, 32].includes(bytes.length) && !bits.includes("01") && !isMapped(bytes);
  }
  if (kind === "email" && text.includes("@")) return isComparable(subtree);
  if (kind === "uri" && isIP(text) !== 0) return false;
  return text === "" || DOMAIN.test(text.replace(/^\./, ""));
}

function isMapped(address: Buffer): boolean {
  return address.subarray(0, MAPPED_IPV4.length).equals(MAPPED_IPV4);
}

function isComparable(name: GeneralName): boolean {
  if (name.kind === "ip") return !isMapped(name.bytes);
  const domain = domainOf(name);
  return DOMAIN.test(domain) && (name.kind !== "uri" || isIP(domain) === 0);
}

/** In lower case; empty if the name has none. */
function domainOf({ kind, bytes }: GeneralName): string {
  const text = bytes.toString("latin1").toLowerCase();
  if (kind === "email") return MAILBOX.exec(text)?.[2] ?? "";
  return kind === "uri" ? (URI_HOST.exec(text)?.[1] ?? "") : text;
}

function contains(subtree: GeneralName, name: GeneralName): boolean {
  if (name.kind === "ip") return isInNetwork(name.bytes, subtree.bytes);
  const wanted = subtree.bytes.toString("latin1").toLowerCase();
  const domain = domainOf(name);
  if (name.kind === "email" && wanted.includes("@")) {
    // The part before the domain is case-sensitive.
    const userOf = ({ bytes }: GeneralName): Buffer => bytes.subarray(0, bytes.indexOf("@"));
    return userOf(name).equals(userOf(subtree)) && domain === domainOf(subtree);
  }
  if (wanted === "" || wanted.startsWith(".")) return domain.endsWith(wanted);
  return domain === wanted || domain.endsWith(`.${wanted}`);
}

/** @param network an address followed by its mask */
function isInNetwork(address: Buffer, network: Buffer): boolean {
  const isEqual = (byte: number, at: number): boolean =>
    ((byte ^ network.readUInt8(at)) & network.readUInt8(address.length + at)) === 0;
  return network.length === 2 * address.length && address.every(isEqual);
}

/** `*.example.com` is excluded together with `a.example.com`, and so is `a*.example.com`. */
function mayStandFor(name: GeneralName, subtree: GeneralName): boolean {
  if (name.kind === "ip") return false;
  const parent = /^[^.*]*\*[^.]*(\..*)$/.exec(domainOf(name))?.[1];
  return (
    parent ===
    subtree.bytes
      .toString("latin1")
      .toLowerCase()
      .replace(/^[^.]*/, "")
  );
}
