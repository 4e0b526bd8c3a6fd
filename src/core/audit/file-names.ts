// SPDX-License-Identifier: Apache-2.0

const DIGITS = 6;
const SUFFIX = /^\.(\d{6,15})(?:\.gz)?$/;

/** A later file has a higher number. */
export function rotatedName(name: string, number: number): string {
  return `${name}.${String(number).padStart(DIGITS, "0")}`;
}

/** Undefined for a current file. */
export function rotatedNumber(name: string): number | undefined {
  const digits = /\.(\d{6,15})(?:\.gz)?$/.exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** The file with the last number in use, so that numbers go on after rotated files were moved away. */
export function lastNumberName(name: string): string {
  return `.${name}.rotated`;
}

/** The rotated files of `name` among `names`, oldest first; the operator may have compressed them. */
export function rotatedNumbers(
  name: string,
  names: readonly string[],
): { readonly name: string; readonly number: number }[] {
  return names
    .filter((each) => each.startsWith(name))
    .toSorted()
    .map((each) => ({ name: each, number: Number(SUFFIX.exec(each.slice(name.length))?.[1]) }))
    .filter(({ number }) => !Number.isNaN(number))
    .sort((a, b) => a.number - b.number);
}
