// SPDX-License-Identifier: Apache-2.0

const UNITS: ReadonlyMap<string, number> = new Map(
  ["k", "m", "g", "t"].flatMap((prefix, at) => [
    [prefix, 1000 ** (at + 1)],
    [`${prefix}i`, 1024 ** (at + 1)],
  ]),
);

/** Bytes from a text such as `1000`, `512MiB`, `512Mi` or `1.5GB`; undefined if it is no size. */
export function parseByteSize(text: string): number | undefined {
  const [, number, unit] = /^(\d+(?:\.\d+)?) ?([kmgt]i?)?b?$/.exec(text.toLowerCase()) ?? [];
  if (number === undefined) return undefined;
  const bytes = Math.floor(Number(number) * (UNITS.get(unit ?? "") ?? 1));
  return Number.isSafeInteger(bytes) ? bytes : undefined;
}
