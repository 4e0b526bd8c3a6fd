// SPDX-License-Identifier: Apache-2.0

import { asn1Library } from "../../platform/tls/x509-library.ts";

const NOT_A_LIST = "not a certificate revocation list in DER format";

/** Parsing is slow, and all ports read the file again whenever a certificate is renewed. */
const parsed: { readonly list: Buffer; readonly serials: ReadonlySet<string> }[] = [];
/** One for the client ports and one for the peer ports. */
const PARSED_MAX = 2;

/** A serial number as in `X509Certificate`, without leading zeros. */
export function serialText(text: string): string {
  return text.toUpperCase().replace(/^0+(?=.)/, "");
}

/**
 * The serial numbers of a revocation list in DER, the format that etcd accepts. Like etcd, it
 * checks neither issuer nor signature nor date. Throws a `SyntaxError` on invalid data.
 */
export function revokedSerials(list: Uint8Array): ReadonlySet<string> {
  const known = parsed.find((each) => each.list.equals(list));
  if (known !== undefined) return known.serials;
  const serials = new Set(serialsIn(list).map(serialText));
  if (parsed.unshift({ list: Buffer.from(list), serials }) > PARSED_MAX) parsed.pop();
  return serials;
}

/**
 * Not by `X509Crl`: it returns no entries at all if one does not fit its schema, as with an empty list
 * of extensions, and every revoked certificate would be accepted.
 */
function serialsIn(list: Uint8Array): string[] {
  const { fromBER, Integer, Sequence, UTCTime } = asn1Library();
  const itemsOf = (value: unknown): readonly unknown[] => {
    if (!(value instanceof Sequence)) throw new SyntaxError(NOT_A_LIST);
    return value.valueBlock.value;
  };
  // The default limits reject lists of a few thousand entries.
  const { offset, result } = fromBER(list, {
    maxNodes: list.length + 1,
    maxContentLength: list.length + 1,
  });
  if (offset < 0) throw new SyntaxError(`${NOT_A_LIST} (${result.error})`);
  const fields = itemsOf(itemsOf(result)[0]);
  // The optional entries follow one or two dates; a `GeneralizedTime` is a `UTCTime` here.
  const lastTime = fields.findLastIndex((field) => field instanceof UTCTime);
  if (lastTime < 0) throw new SyntaxError(NOT_A_LIST);
  const entries = fields[lastTime + 1];
  if (!(entries instanceof Sequence)) return [];
  return itemsOf(entries).map((entry) => {
    const [serial] = itemsOf(entry);
    if (!(serial instanceof Integer)) throw new SyntaxError("an entry has no serial number");
    return Buffer.from(serial.valueBlock.valueHexView).toString("hex");
  });
}
