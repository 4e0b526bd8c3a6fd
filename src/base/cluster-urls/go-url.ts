// SPDX-License-Identifier: Apache-2.0
//
// Follows the order of checks and the error texts of Go's `net/url`; see NOTICE.

import { goQuote } from "../go-quote.ts";

/** The parts of a URL like in Go's `net/url`, as far as etcd uses them. */
export interface GoUrl {
  readonly scheme: string;
  /** Set instead of everything after the scheme if no slash follows it. */
  readonly opaque: string;
  /** `host:port`, IPv6 addresses in brackets. */
  readonly host: string;
  readonly path: string;
  /** Go's output for this URL, which is also used for comparing and sorting. */
  readonly text: string;
}

export type GoUrlResult =
  { readonly ok: true; readonly url: GoUrl } | { readonly ok: false; readonly error: string };

/** Only thrown within this file, and converted to a result. */
class UrlRefusal extends Error {}

/** Parses a URL like Go; the error has Go's text, `parse "x": reason`. */
export function parseGoUrl(raw: string): GoUrlResult {
  const [body = "", fragment] = splitOnce(raw, "#");
  let whole = body;
  try {
    const url = parseParts(body);
    if (fragment === undefined || fragment === "") return { ok: true, url };
    whole = raw;
    return { ok: true, url: { ...url, text: `${url.text}#${printFragment(fragment)}` } };
  } catch (error) {
    if (!(error instanceof UrlRefusal)) throw error;
    return { ok: false, error: `parse ${goQuote(whole)}: ${error.message}` };
  }
}

function parseParts(raw: string): GoUrl {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these are what is looked for.
  if (/[\u0000-\u001f\u007f]/.test(raw)) {
    throw new UrlRefusal("net/url: invalid control character in URL");
  }
  const { scheme, rest: behindScheme } = splitScheme(raw);
  const [rest = "", query] = splitOnce(behindScheme, "?");
  const tail = query === undefined ? "" : `?${query}`;
  if (!rest.startsWith("/") && scheme !== "") {
    return { scheme, opaque: rest, host: "", path: "", text: `${scheme}:${rest}${tail}` };
  }
  if (!rest.startsWith("/") && (rest.split("/")[0] ?? "").includes(":")) {
    throw new UrlRefusal("first path segment in URL cannot contain colon");
  }
  if (!rest.startsWith("//") || (scheme === "" && rest.startsWith("///"))) {
    const prefix = scheme === "" ? "" : `${scheme}:`;
    const path = unescapePart(rest, "path");
    return { scheme, opaque: "", host: "", path, text: `${prefix}${printPath(rest, path)}${tail}` };
  }
  return parseWithAuthority(scheme, rest.slice(2), tail);
}

function parseWithAuthority(scheme: string, rest: string, tail: string): GoUrl {
  const slash = rest.indexOf("/");
  const authority = slash < 0 ? rest : rest.slice(0, slash);
  const rawPath = slash < 0 ? "" : rest.slice(slash);
  const at = authority.lastIndexOf("@");
  const user = at < 0 ? "" : authority.slice(0, at);
  const host = parseHost(scheme, at < 0 ? authority : authority.slice(at + 1));
  if (!/^[A-Za-z0-9\-._:~!$&'()*+,;=%@]*$/.test(user)) {
    throw new UrlRefusal("net/url: invalid userinfo");
  }
  const path = unescapePart(rawPath, "path");
  const head = scheme === "" ? "" : `${scheme}:`;
  const slashes = host !== "" || path !== "" || at >= 0 ? "//" : "";
  const userText = at < 0 ? "" : `${user}@`;
  const text = `${head}${slashes}${userText}${printHost(host)}${printPath(rawPath, path)}${tail}`;
  return { scheme, opaque: "", host, path, text };
}

function splitScheme(raw: string): { scheme: string; rest: string } {
  if (raw.startsWith(":")) throw new UrlRefusal("missing protocol scheme");
  const match = /^([A-Za-z][A-Za-z0-9+\-.]*):/.exec(raw);
  if (match === null) return { scheme: "", rest: raw };
  const [whole, scheme = ""] = match;
  return { scheme: scheme.toLowerCase(), rest: raw.slice(whole.length) };
}

function parseHost(scheme: string, host: string): string {
  const open = host.lastIndexOf("[");
  if (open > 0) throw new UrlRefusal("invalid IP-literal");
  if (open === 0) return parseBracketedHost(host);
  const first = host.indexOf(":");
  if (first >= 0) {
    // Go 1.26 allows several colons only for schemes other than http and https.
    const strict = scheme === "http" || scheme === "https";
    checkPort(host.slice(strict ? first : host.lastIndexOf(":")));
  }
  return unescapePart(host, "host");
}

function parseBracketedHost(host: string): string {
  const close = host.lastIndexOf("]");
  if (close < 0) throw new UrlRefusal("missing ']' in host");
  checkPort(host.slice(close + 1));
  const name = host.slice(1, close).replace("%25", "%");
  const address = name.split("%")[0] ?? "";
  if (!/^[0-9a-fA-F:.]*:[0-9a-fA-F:.]*$/.test(address)) {
    throw new UrlRefusal(
      address.includes(".")
        ? "invalid IP-literal"
        : `invalid host: ParseAddr(${goQuote(name)}): unable to parse IP`,
    );
  }
  return `[${name}]${host.slice(close + 1)}`;
}

function checkPort(colonPort: string): void {
  if (!/^(:[0-9]*)?$/.test(colonPort)) {
    throw new UrlRefusal(`invalid port ${goQuote(colonPort)} after host`);
  }
}

/** Characters that are invalid in a host; others below 0x80 are valid, as in Go. */
const INVALID_IN_HOST = /[ \\^`{|}#%/?@]/;

/** Decodes percent escapes; the first error in the text is reported. */
function unescapePart(text: string, mode: "host" | "path"): string {
  for (let at = 0; at < text.length; at++) {
    const character = text.charAt(at);
    if (character === "%") {
      const escaped = text.slice(at, at + 3);
      const allowed = mode === "path" || escaped === "%25" || /^%[89a-f]/i.test(escaped);
      if (!/^%[0-9a-f]{2}$/i.test(escaped) || !allowed) {
        throw new UrlRefusal(`invalid URL escape ${goQuote(firstBytes(text.slice(at)))}`);
      }
      at += 2;
    } else if (mode === "host" && INVALID_IN_HOST.test(character)) {
      throw new UrlRefusal(`invalid character ${goQuote(character)} in host name`);
    }
  }
  return text.includes("%") ? decodePercent(text) : text;
}

/** Go quotes three bytes of the rest, which may split a character. */
function firstBytes(text: string): string {
  return Buffer.from(text, "utf8").subarray(0, 3).toString("utf8");
}

/** A path as printed by Go: unchanged if its encoding is valid, otherwise encoded again. */
function printPath(raw: string, path: string): string {
  if (/^[A-Za-z0-9\-_.~$&+,/:;=@!'()*[\]%]*$/.test(raw)) return raw;
  return percentEncode(path, /[A-Za-z0-9\-_.~$&+,/:;=@]/);
}

function printFragment(raw: string): string {
  const fragment = unescapePart(raw, "path");
  if (/^[A-Za-z0-9\-_.~$&+,/:;=?@!'()*[\]%]*$/.test(raw)) return raw;
  return percentEncode(fragment, /[A-Za-z0-9\-_.~$&+,/:;=?@!()*]/);
}

function printHost(host: string): string {
  return percentEncode(host, /[A-Za-z0-9\-_.~!$&'()*+,;=:[\]<>"]/);
}

function percentEncode(text: string, plain: RegExp): string {
  let out = "";
  for (const byte of Buffer.from(text, "utf8")) {
    const character = String.fromCharCode(byte);
    const hex = byte.toString(16).toUpperCase().padStart(2, "0");
    out += byte < 0x80 && plain.test(character) ? character : `%${hex}`;
  }
  return out;
}

function decodePercent(text: string): string {
  const bytes = Buffer.from(
    text.replace(/%([0-9a-fA-F]{2})|[^%]+/g, (part, hex: string | undefined) =>
      hex === undefined
        ? Buffer.from(part, "utf8").toString("latin1")
        : String.fromCharCode(Number.parseInt(hex, 16)),
    ),
    "latin1",
  );
  return bytes.toString("utf8");
}

function splitOnce(text: string, separator: string): [string, string | undefined] {
  const at = text.indexOf(separator);
  return at < 0 ? [text, undefined] : [text.slice(0, at), text.slice(at + 1)];
}
