// SPDX-License-Identifier: Apache-2.0

/** The server's options whose values are, or often contain, credentials. */
export const SECRET_FLAGS: readonly string[] = [
  "backup-command",
  "discovery-user",
  "discovery-password",
];
export const HIDDEN = "***";

/** A command line of the server that anyone may see. */
export function withoutSecrets(words: readonly string[]): string[] {
  const isSecret = (flag = ""): boolean => SECRET_FLAGS.includes(/^--?(.*)/.exec(flag)?.[1] ?? "");
  return words.map((word, at) => {
    if (isSecret(words[at - 1])) return HIDDEN;
    const [flag = ""] = word.split("=", 1);
    return flag !== word && isSecret(flag) ? `${flag}=${HIDDEN}` : word;
  });
}
