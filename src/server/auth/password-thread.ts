// SPDX-License-Identifier: Apache-2.0
//
// The thread that hashes passwords, one after another. On the threads that serve the disk they
// would delay the log.

import { parentPort } from "node:worker_threads";
import { invariant } from "../../base/invariant.ts";
import { hashPassword, isPassword } from "../../platform/bcrypt.ts";

export type PasswordJob =
  | { readonly kind: "hash"; readonly password: string; readonly cost: number }
  | { readonly kind: "compare"; readonly password: string; readonly hash: Uint8Array };

/** The hash, whether the password matches, or undefined if it is too long. */
export type PasswordAnswer = Uint8Array | boolean | undefined;

const port = parentPort;
invariant(port !== null, "passwords are hashed in a thread of their own");
port.on("message", (job: PasswordJob) => {
  const answer: PasswordAnswer =
    job.kind === "hash" ? hashPassword(job.password, job.cost) : isPassword(job.password, job.hash);
  port.postMessage(answer);
});
