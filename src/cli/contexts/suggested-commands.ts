// SPDX-License-Identifier: Apache-2.0

/** Adds the context to the commands in some advice, which would otherwise go to the current context. */
export function inContext(text: string, context: string | undefined): string {
  if (context === undefined) return text;
  const start = /\betcdx (?:ctl|doctor|top)(?= [a-z-])/g;
  return text.replace(start, `$& --context=${context}`);
}
