// SPDX-License-Identifier: Apache-2.0

import {
  generateHybridIdentity,
  generateX25519Identity,
  identityToRecipient,
} from "age-encryption";
import { expect, test } from "vitest";
import { encrypted } from "./age.ts";
import { recipientsProblem } from "./age-keys.ts";

const keys = {
  classic: await identityToRecipient(await generateX25519Identity()),
  postQuantum: await identityToRecipient(await generateHybridIdentity()),
};

test.each([
  ["classic", "classic", true],
  ["postQuantum", "postQuantum", true],
  ["classic", "postQuantum", false],
] as const)(
  "a %s key beside a %s key is accepted if age encrypts to both",
  async (a, b, isValid) => {
    const recipients = [keys[a], keys[b]];
    const isEncrypted = await Array.fromAsync(encrypted([Uint8Array.of(1)], recipients)).then(
      () => true,
      () => false,
    );
    expect([recipientsProblem(recipients) === undefined, isEncrypted]).toEqual([isValid, isValid]);
  },
);
