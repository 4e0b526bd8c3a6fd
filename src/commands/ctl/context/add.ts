// SPDX-License-Identifier: Apache-2.0

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { MaintenanceService } from "../../../api/gen/etcdserverpb.ts";
import { isBucketUrl } from "../../../base/bucket-url.ts";
import { formatGoDuration } from "../../../base/go-duration.ts";
import { escapeForTerminal } from "../../../base/terminal-text.ts";
import { type Call, command } from "../../../cli/command.ts";
import { commandDeadline, durationMs, openSession } from "../../../cli/connect.ts";
import {
  CONNECTION_FLAGS,
  connectionVariables,
  overridingVariable,
  withoutConnection,
} from "../../../cli/contexts/connection-source.ts";
import { ContextStore } from "../../../cli/contexts/context-store.ts";
import { endpointProblem } from "../../../cli/failures/endpoint-problem.ts";
import { badArguments, CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import {
  applySettings,
  BACKUP_KEYS,
  CONTEXT,
  KEYS,
  LOGIN,
  PATHS,
  type Settings,
} from "../../../cli/flags/client-config.ts";
import { variableName } from "../../../cli/flags/environment.ts";
import { boolFlag, textFlag } from "../../../cli/flags/flag.ts";
import { Records } from "../../../cli/keys/records.ts";
import { Client, type ClientOptions, RpcError } from "../../../client/index.ts";
import { fieldText, oneName, shownContext } from "./context-call.ts";
import { platformSettings } from "./platform-settings.ts";

export const contextAdd = command({
  words: ["context", "add"],
  summary: "Tests a connection, and saves it as a context",
  description:
    "Tests a connection, and saves it as a context. The first context becomes the current one.\n\n" +
    "The connection is that of the flags, or without any, that of the ETCDCTL_ variables. The context\n" +
    "keeps the endpoints, the paths of the certificates, the user, and the dial and command timeouts.",
  examples: [
    "context add prod --endpoints=https://10.0.0.1:2379 --cacert=ca.pem --user=root",
    "context add staging --client-config=etcdx-cluster/admin/client.json",
    "context add node --from kubeadm --backups /var/lib/etcdx-backup",
  ],
  synopsis: "add <name>",
  args: { name: { name: "name", required: true, description: "name of the new context" } },
  flags: {
    from: textFlag("use the etcd of this Kubernetes node: kubeadm, k3s or rke2", {
      choices: ["kubeadm", "k3s", "rke2"],
    }),
    dir: textFlag("with --from, replaces /etc/kubernetes or /var/lib/rancher/PLATFORM"),
    backups: textFlag(
      "backup directory or s3:// URL of this cluster, which changes and undo then read",
    ),
    identity: textFlag("with --backups, the file with the private key of age that decrypts them"),
    "audit-log": textFlag(
      "audit log of this cluster, or a directory of them, which changes then reads",
    ),
    "store-password": boolFlag("save the password as plain text; otherwise each command asks"),
    replace: boolFlag("replace a context of this name"),
    check: boolFlag("test the connection first", { value: true }),
  },
  run,
});

async function run(call: Call): Promise<number> {
  const { values } = call;
  const name = oneName(call);
  const store = new ContextStore(call.environment);
  if (existsSync(store.fileOf(name)) && !values.bool("replace"))
    throw badArguments(`the context ${name} exists: add --replace, or choose another name`);
  if (values.changed(CONTEXT)) throw badArguments("the name is an argument: omit --context");
  if (values.changed("from")) {
    const from = values.text("from");
    applySettings(values, platformSettings(from, values.text("dir")), from);
  } else if (values.changed("dir")) throw badArguments("--dir needs --from");
  const hasFlags = CONNECTION_FLAGS.some((flag) => values.changed(flag));
  const environment = hasFlags ? withoutConnection(call.environment) : call.environment;
  const session = await openSession({ ...call, environment }, { ignoresCurrentContext: true });
  const ignored = [
    ...(hasFlags ? connectionVariables(call.environment) : []),
    ...(call.environment[variableName(CONTEXT)] ? [variableName(CONTEXT)] : []),
  ];
  if (ignored.length > 0 && !values.changed("endpoints") && !values.changed("discovery-srv"))
    throw badArguments(
      `${ignored.join(", ")} would be ignored, and the context would have the default endpoint: add --endpoints`,
    );
  const records = await Records.open(call, session.format);
  const settings = settingsOf(call, session.options);
  if (values.bool("check")) await checkConnection(call, session.options);
  const isFirst = store.names().length === 0;
  store.save(name, settings);
  if (isFirst && overridingVariable(call.environment, name) === undefined) store.use(name);
  const shown = shownContext(store, name);
  const next = `Use it with --context ${name}, or by default after: etcdx ctl context use ${name}\n`;
  const { endpoints, "discovery-srv": domain }: Record<string, unknown> = shown;
  const target = endpoints ?? domain;
  const asked = settings.has("user") && !settings.has("password");
  records.write(
    () => shown,
    () => [
      `Context ${name} saved${asked ? ", without the password (see --store-password)" : ""}\n`,
      `It connects to ${fieldText(target)}\n`,
      shown.current ? "It is the current context, for all shells and scripts of this user\n" : next,
    ],
  );
  records.flush();
  return ExitCode.success;
}

function settingsOf({ values }: Call, { endpoints, login }: ClientOptions): Settings {
  if (values.text("auth-jwt-token") !== "")
    throw badArguments("a context cannot keep a token: use --user, or a certificate");
  const settings = new Map<string, string>();
  if (values.text("discovery-srv") === "") settings.set("endpoints", endpoints.join());
  for (const name of KEYS.filter((key) => values.changed(key) && values.get(key) !== "")) {
    if (name === "endpoints" || LOGIN.includes(name)) continue;
    const value = values.get(name);
    const text = typeof value === "bigint" ? formatGoDuration(value) : String(value);
    settings.set(name, PATHS.includes(name) ? resolve(text) : text);
  }
  for (const name of BACKUP_KEYS) {
    const text = values.text(name) || values.saved.get(name);
    if (text) settings.set(name, isBucketUrl(text) ? text : resolve(text));
  }
  if (settings.has("identity") && !settings.has("backups"))
    throw badArguments("--identity needs --backups");
  const user = login !== undefined && "username" in login ? login : undefined;
  if (user === undefined && (values.text("user") !== "" || values.bool("store-password")))
    throw badArguments("a login needs --user and a password");
  if (user === undefined) return settings;
  settings.set("user", user.username);
  if (values.bool("store-password")) settings.set("password", user.password);
  else if (user.username.includes(":"))
    throw badArguments("a user whose name has a colon needs --store-password");
  return settings;
}

/** @throws {CommandFailure} unless an endpoint accepts the login, and all that do are of one cluster */
async function checkConnection(call: Call, options: ClientOptions): Promise<void> {
  const { onWait: _, ...quiet } = options;
  const clusters = new Set<bigint | undefined>();
  const ask = async (endpoint: string): Promise<string[]> => {
    const own = { ...quiet, endpoints: [endpoint] };
    const client = new Client(own);
    const limits = { deadlineMs: commandDeadline(call.values), failsFast: true };
    try {
      await client.logIn(limits);
      clusters.add((await client.call(MaintenanceService.status, {}, limits)).header?.clusterId);
      return [];
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      return [
        `${escapeForTerminal(endpoint)}: ${(await endpointProblem(own, error, durationMs(call.values, "command-timeout"))).advice}`,
      ];
    } finally {
      client.close();
    }
  };
  const endpoints = options.endpoints.filter((endpoint) => endpoint !== "");
  if (endpoints.length === 0) throw badArguments("--endpoints is empty");
  const problems = (await Promise.all(endpoints.map(ask))).flat();
  if (clusters.size === 0) {
    const text = `not saved: ${problems.join("; ")}\nTo save it without a test, add --check=false`;
    throw new CommandFailure(ExitCode.badConnection, text);
  }
  if (clusters.size > 1) throw badArguments("not saved: the endpoints are of different clusters");
  for (const problem of problems) call.reporter.note(problem);
}
