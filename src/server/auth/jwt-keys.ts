// SPDX-License-Identifier: Apache-2.0

import { createPrivateKey, createPublicKey, type KeyObject } from "node:crypto";
import type { Logger } from "../../base/contracts/logger.ts";
import { systemErrorText } from "../../base/system-error.ts";
import { type ReadFile, RenewedFiles } from "../../platform/renewed-files.ts";

const CALLER = "auth/jwt-keys.ts";
/** As in etcd. */
const RSA_BITS_MIN = 1024;

/** A key in the library's form: for HMAC the file's bytes, including the line end. */
export type JwtKey = KeyObject | Uint8Array;

export interface JwtKeys {
  readonly verifying: JwtKey;
  /** Undefined for a member that only verifies tokens. */
  readonly signing: JwtKey | undefined;
}

export interface JwtKeyFiles {
  /** `HS256`, `RS384`, `PS512`, `ES256`, `EdDSA` and others. */
  readonly signMethod: string;
  readonly publicKeyFile: string | undefined;
  readonly privateKeyFile: string | undefined;
}

/** The key type and, if relevant, the curve of each signing method. */
const kinds: Readonly<Record<string, readonly [type: string, curve?: string]>> = {
  RS: ["rsa"],
  PS: ["rsa"],
  ES256: ["ec", "prime256v1"],
  ES384: ["ec", "secp384r1"],
  ES512: ["ec", "secp521r1"],
  EdDSA: ["ed25519"],
};

/** Reads the keys; throws with etcd's text, or the system's, if they are unusable. */
function readJwtKeys(files: JwtKeyFiles, readFile: ReadFile): JwtKeys {
  const { signMethod, publicKeyFile, privateKeyFile } = files;
  const publicBytes = read(publicKeyFile, readFile);
  const privateBytes = read(privateKeyFile, readFile);
  if (signMethod.startsWith("HS")) {
    if (!privateBytes?.length) throw new Error("auth: missing key data");
    return { verifying: privateBytes, signing: privateBytes };
  }
  const signing = privateBytes?.length ? createPrivateKey(privateBytes) : undefined;
  const given = publicBytes?.length ? createPublicKey(publicBytes) : undefined;
  const verifying = signing === undefined ? given : createPublicKey(signing);
  if (verifying === undefined) throw new Error("auth: missing key data");
  if (given !== undefined && !given.equals(verifying)) {
    throw new Error("auth: public and private keys don't match");
  }
  const [type, curve] = kinds[signMethod] ?? kinds[signMethod.slice(0, 2)] ?? [];
  const isSameCurve = curve === undefined || verifying.asymmetricKeyDetails?.namedCurve === curve;
  if (verifying.asymmetricKeyType !== type || !isSameCurve) {
    throw new Error(`auth: the key is not valid for ${signMethod}`);
  }
  const { modulusLength = RSA_BITS_MIN } = verifying.asymmetricKeyDetails ?? {};
  if (modulusLength < RSA_BITS_MIN) {
    throw new Error(
      `auth: ${modulusLength}-bit RSA keys are insecure: use ${RSA_BITS_MIN} or more`,
    );
  }
  return { verifying, signing };
}

function read(path: string | undefined, readFile: ReadFile): Buffer | undefined {
  if (path === undefined) return undefined;
  try {
    return readFile(path);
  } catch (cause) {
    throw new Error(`open ${path}: ${systemErrorText(cause)}`, { cause });
  }
}

/** The current keys of the files. An unusable change is logged and ignored. */
export function renewedJwtKeys(files: JwtKeyFiles, logger: Logger): RenewedFiles<JwtKeys> {
  return new RenewedFiles({
    paths: [files.publicKeyFile, files.privateKeyFile].filter((path) => path !== undefined),
    parse: (readFile) => readJwtKeys(files, readFile),
    renewed: () => logger.log("info", CALLER, "reloaded JWT keys", {}),
    failed: (error) => {
      const message = "cannot reload the JWT keys; keeping the old ones";
      logger.log("warn", CALLER, message, { error });
    },
  });
}
