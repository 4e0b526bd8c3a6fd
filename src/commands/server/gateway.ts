// SPDX-License-Identifier: Apache-2.0

import { goQuote } from "../../base/go-quote.ts";
import { type Call, command } from "../../cli/command.ts";
import { durationMs } from "../../cli/connect.ts";
import { CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import { durationFlag, type FlagValues, listFlag, textFlag } from "../../cli/flags/flag.ts";
import { addressesOf } from "../../platform/name-resolver.ts";
import { catchStopSignals } from "../../platform/signals.ts";
import { hostAndPort, type Remote, Remotes, TcpGateway } from "../../server/gateway/index.ts";
import { openFilesMax } from "../../server/telemetry/index.ts";
import { installCrashHandler } from "./crash-handler.ts";
import { discoveredServers, discoveryFlags } from "./discovery.ts";
import { openProgramLog } from "./program-log.ts";
import { tellServiceManager } from "./tell-service-manager.ts";

const CALLER = "server/gateway.ts";
/** Open files reserved for other purposes than clients. */
const FILES_RESERVED = 150;
const MINUTE = 60_000_000_000n;

export const gateway = [
  command({ words: ["gateway"], summary: "gateway related command", synopsis: "gateway" }),
  command({
    words: ["gateway", "start"],
    summary: "start the gateway",
    examples: ["gateway start --endpoints=10.0.0.1:2379,10.0.0.2:2379"],
    synopsis: "start",
    flags: {
      "listen-addr": textFlag("address to listen on", { value: "127.0.0.1:23790" }),
      endpoints: listFlag("endpoints of the cluster", ["127.0.0.1:2379"]),
      ...discoveryFlags,
      "trusted-ca-file": textFlag("CA bundle to verify discovered endpoints with"),
      "retry-delay": durationFlag("delay before retrying a failed endpoint", MINUTE),
    },
    run,
  }),
];

/** Forwards connections to the members until a signal arrives. */
async function run({ values, words, terminal, environment }: Call): Promise<number> {
  const { logger, flush } = await openProgramLog(terminal);
  logger.log("info", CALLER, "Running: ", { args: ["etcd", ...words] });
  const listenAddress = values.text("listen-addr");
  if (hostAndPort(listenAddress) === undefined) {
    throw new CommandFailure(ExitCode.error, `--listen-addr ${listenAddress}: use host:port`);
  }
  const remotes = await remotesOf(values);
  await refuseOwnAddress(remotes, listenAddress);
  const server = new TcpGateway({
    remotes: new Remotes(remotes, durationMs(values, "retry-delay"), Math.random),
    logger,
    clientsMax: Math.max(Math.floor((openFilesMax() - FILES_RESERVED) / 2), 1),
  });
  const signals = catchStopSignals(process);
  const lastWords = installCrashHandler(process, logger);
  await server.listen(listenAddress).catch((error: Error) => {
    throw new CommandFailure(ExitCode.error, error.message);
  });
  const endpoints = remotes.map(({ address }) => address);
  logger.log("info", CALLER, "ready to proxy client requests", { endpoints });
  await tellServiceManager("READY=1", environment, logger);
  const signal = await signals.received;
  await tellServiceManager("STOPPING=1", environment, logger);
  await server.close();
  lastWords.release();
  flush();
  signals.finish(signal);
  return ExitCode.success;
}

async function remotesOf(values: FlagValues): Promise<readonly Remote[]> {
  const domain = values.text("discovery-srv");
  if (domain === "") {
    const endpoints = values.list("endpoints").filter((endpoint) => endpoint !== "");
    if (endpoints.length === 0) throw new CommandFailure(ExitCode.error, "no endpoints found");
    return endpoints.map((endpoint) => {
      const address = endpoint.trim().replace(/^[a-z]+:\/\/([^/]*).*$/, "$1");
      if (!hostAndPort(address)?.host) {
        throw new CommandFailure(ExitCode.error, `error parsing endpoint ${goQuote(address)}`);
      }
      return { address, priority: 0, weight: 0 };
    });
  }
  return discoveredServers(values, values.text("trusted-ca-file"));
}

/** A gateway that forwards to itself would fill up with its own connections. */
async function refuseOwnAddress(remotes: readonly Remote[], listenAddress: string): Promise<void> {
  const own = await resolved(listenAddress);
  for (const { address } of remotes) {
    const found = await resolved(address);
    if (found !== own) continue;
    const text =
      `SRV or endpoint (${address}->${found}) should not resolve to the gateway listen addr ` +
      `(${listenAddress})`;
    throw new CommandFailure(ExitCode.error, text);
  }
}

async function resolved(address: string): Promise<string> {
  const { host = "", port } = hostAndPort(address) ?? {};
  const found = await addressesOf(host).catch(() => []);
  return `${found.find(({ family }) => family === 4)?.address ?? host}:${port}`;
}
