// SPDX-License-Identifier: Apache-2.0

import { readlink } from "node:fs/promises";
import { dirname, resolve } from "node:path";

const DESCRIPTOR = /^\/(?:dev\/(?:std(?:in|out|err)|fd\/\d+)|proc\/self\/fd\/\d+)$/;
const LINKS_MAX = 40;

/** Whether a path such as `/dev/stdout` means another file in each process. Accesses no volume. */
export function isDescriptorPath(path: string): boolean {
  return DESCRIPTOR.test(path);
}

/** Like `isDescriptorPath`, after following symbolic links. */
export async function leadsToDescriptor(path: string): Promise<boolean> {
  let current = resolve(path);
  for (let links = 0; links < LINKS_MAX && !isDescriptorPath(current); links++) {
    try {
      current = resolve(dirname(current), await readlink(current));
    } catch {
      return false;
    }
  }
  return isDescriptorPath(current);
}
