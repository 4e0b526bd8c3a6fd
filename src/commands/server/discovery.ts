// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { connect } from "node:tls";
import { CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import { boolFlag, type Flags, type FlagValues, textFlag } from "../../cli/flags/flag.ts";
import { type SrvEndpoint, srvEndpoints } from "../../client/index.ts";
import { socketLookup } from "../../platform/name-resolver.ts";
import { verifyServer } from "../../platform/tls/verify-server.ts";
import { hostAndPort } from "../../server/gateway/index.ts";

/** Find a cluster by SRV records. */
export const discoveryFlags: Flags = {
  "discovery-srv": textFlag("domain whose SRV records list the members"),
  "discovery-srv-name": textFlag("suffix of the SRV service name"),
  "insecure-discovery": boolFlag("accept SRV records of servers without TLS"),
};

/** Time limit for a discovered server's certificate. */
const CHECK_MS_MAX = 5000;

/**
 * The servers found with `--discovery-srv`: only those with a valid certificate, unless insecure
 * ones are allowed.
 */
export async function discoveredServers(
  values: FlagValues,
  caFile: string,
): Promise<readonly SrvEndpoint[]> {
  const domain = values.text("discovery-srv");
  const found = await srvEndpoints(domain, values.text("discovery-srv-name")).catch(
    (error: Error) => {
      throw new CommandFailure(ExitCode.error, error.message);
    },
  );
  if (values.bool("insecure-discovery")) return found;
  const isGood = await Promise.all(
    found.map(
      ({ url, address }) => url.startsWith("https://") && hasGoodCertificate(address, caFile),
    ),
  );
  const taken = found.filter((_, at) => isGood[at]);
  if (taken.length > 0) return taken;
  const text =
    "no endpoints found: none of the discovered servers has a trusted certificate; set " +
    "--trusted-ca-file to its CA, or use --insecure-discovery";
  throw new CommandFailure(ExitCode.error, text);
}

function hasGoodCertificate(address: string, caFile: string): Promise<boolean> {
  const target = hostAndPort(address);
  if (target === undefined) return Promise.resolve(false);
  const trusted = caFile === "" ? {} : { ca: readFileSync(caFile) };
  return new Promise((resolve) => {
    const socket = connect({
      ...target,
      servername: target.host,
      ...trusted,
      lookup: socketLookup,
      timeout: CHECK_MS_MAX,
    });
    verifyServer(socket, trusted, target.host);
    const settle = (isGood: boolean): void => {
      socket.destroy();
      resolve(isGood);
    };
    socket.once("secureConnect", () => settle(true));
    socket.once("timeout", () => settle(false));
    socket.once("error", () => settle(false));
  });
}
