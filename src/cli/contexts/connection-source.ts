// SPDX-License-Identifier: Apache-2.0
//
// Flags, variables, a client file and a context can each describe a cluster. Merged setting by
// setting, they send a command to one cluster with the login of another. This file chooses.

import { statSync } from "node:fs";
import type { Environment } from "../../base/flag-input.ts";
import { escapeForTerminal } from "../../base/terminal-text.ts";
import { parseEndpoint } from "../../client/index.ts";
import type { Call } from "../command.ts";
import { badArguments } from "../failures/exit-code.ts";
import {
  applySettings,
  CLIENT_CONFIG,
  CONTEXT,
  KEYS,
  readSettings,
  type Settings,
  TIMEOUTS,
} from "../flags/client-config.ts";
import { variableName } from "../flags/environment.ts";
import { ContextStore } from "./context-store.ts";

/** The flags that say which cluster is meant. */
const TARGETS = ["endpoints", "discovery-srv", CLIENT_CONFIG];
/** The flags that say where a command connects, and as whom. */
export const CONNECTION_FLAGS: readonly string[] = [
  ...KEYS.filter((name) => !TIMEOUTS.includes(name)),
  "auth-jwt-token",
  CLIENT_CONFIG,
];

const PASSWORD_VARIABLE = variableName("password");
/**
 * The cluster of the `lock` or `watch` that runs this process. ETCDCTL_ENDPOINTS alone cannot pass that
 * on: it would move a job that is meant for the current context.
 */
const PARENT_VARIABLE = "ETCDX_PARENT_CLUSTER";
/** Repeats the value of ETCDCTL_ENDPOINTS or ETCDCTL_DISCOVERY_SRV, if only that `lock` or `watch` has set it. */
const ADDED_VARIABLE = "ETCDX_ADDED_TARGET";
const DEFAULT_ENDPOINT = "127.0.0.1:2379";

/** Sets the flags that have no value yet from these variables. */
type ApplyVariables = (environment: Environment) => void;

/**
 * Completes the flags of a call, and returns the name of the context if one is used.
 * @param mayUseCurrent whether the current context applies if nothing names a connection
 * @throws {CommandFailure} for sources that contradict each other, or an unusable file
 */
export function applyConnection(
  given: Call,
  applyVariables: ApplyVariables,
  mayUseCurrent: boolean,
): string | undefined {
  const call = { ...given, environment: ownEnvironment(given) };
  const { values, environment } = call;
  const hasFiles = values.flag(CONTEXT) !== undefined;
  const isNamed = [CONTEXT, ...TARGETS].some(
    (name) => values.changed(name) || environment[variableName(name)],
  );
  const { context, bypassed } = hasFiles ? chooseContext(call, mayUseCurrent) : {};
  const path = values.changed(CLIENT_CONFIG)
    ? values.ownText(CLIENT_CONFIG)
    : environment[variableName(CLIENT_CONFIG)];
  if (context !== undefined) {
    applyVariables(withoutConnection(environment));
    applyContext(call, context);
  } else if (hasFiles && path) applyClientFile(call, path, applyVariables);
  else applyVariables(environment);
  if (hasFiles && mayUseCurrent && !isNamed) requireParentCluster(call);
  if (bypassed === undefined) return context;
  if (!values.changed("endpoints") && !values.text("discovery-srv"))
    throw badArguments(
      `${bypassed.text}, and nothing else names a cluster. To use the context, remove that setting; for another cluster, add --endpoints`,
    );
  if (!bypassed.isOnCommandLine) call.reporter.note(bypassed.text);
  return undefined;
}

/** The variable that a `lock` or `watch` has added replaces only the default endpoint. */
function ownEnvironment({ values, environment }: Call): Environment {
  const rest = withoutAddedVariable(environment);
  if (rest === environment) return environment;
  const selectors = [CONTEXT, ...TARGETS].filter((name) => values.flag(name) !== undefined);
  const isNamed = selectors.some((name) => values.changed(name) || rest[variableName(name)]);
  const hasCurrent = (): boolean =>
    selectors.includes(CONTEXT) && new ContextStore(rest).current() !== undefined;
  return isNamed || hasCurrent() ? rest : environment;
}

function withoutAddedVariable(environment: Environment): Environment {
  const { [ADDED_VARIABLE]: added, ...rest } = environment;
  // The program may have set the variable to another cluster since.
  const value =
    environment[variableName("endpoints")] ?? environment[variableName("discovery-srv")];
  if (added === undefined || added !== value) return environment;
  const names = ["endpoints", "discovery-srv"].map(variableName);
  return Object.fromEntries(Object.entries(rest).filter(([name]) => !names.includes(name)));
}

/** A program that names no cluster may mean that of its `lock` or `watch`, or the default one. */
function requireParentCluster({ values, environment }: Call): void {
  const parent = environment[PARENT_VARIABLE];
  if (!parent) return;
  const own = clusterOf(values);
  if (sharesAddress(parent, own)) return;
  const [there, here] = [parent, own].map(escapeForTerminal);
  throw badArguments(
    `this command runs under a lock or watch at ${there}, but would reach ${here}: name its cluster with --endpoints or --context`,
  );
}

function clusterOf(values: Call["values"]): string {
  return values.text("discovery-srv") || values.list("endpoints").join();
}

/** The variables that describe a connection and are set. */
export function connectionVariables(environment: Environment): string[] {
  return CONNECTION_FLAGS.map(variableName).filter((name) => environment[name]);
}

/** The variable that would keep this shell from using a current context of this name. */
export function overridingVariable(environment: Environment, name: string | undefined) {
  const named = environment["ETCDCTL_CONTEXT"];
  if (named) return named === name ? undefined : "ETCDCTL_CONTEXT";
  // A password alone is that of the context's user.
  return name && connectionVariables(environment).find((each) => each !== "ETCDCTL_PASSWORD");
}

export function withoutConnection(environment: Environment): Environment {
  const names = [...CONNECTION_FLAGS, CONTEXT].map(variableName);
  return Object.fromEntries(Object.entries(environment).filter(([name]) => !names.includes(name)));
}

/**
 * The variables for a program that a command runs, so that it reaches no other cluster by accident.
 * None is removed: etcdctl has no contexts, and would fall back to its default endpoint. For the same
 * reason it gets this command's endpoints if no variable names a cluster. It gets no credentials, which it
 * would also send to a cluster of its own choice.
 */
export function programEnvironment({ values, environment: given, program }: Call): Environment {
  if (program.isExact === true) return given;
  const environment = withoutAddedVariable(given);
  const own = clusterOf(values);
  const isNamed = sharesAddress(own, environment[variableName("endpoints")]);
  const forEtcdx =
    values.changed(CONTEXT) && !isNamed
      ? { [variableName(CONTEXT)]: values.text(CONTEXT) }
      : { [PARENT_VARIABLE]: own };
  const hasTarget = ["endpoints", "discovery-srv"].some((name) => environment[variableName(name)]);
  // Upstream etcdctl rejects a flag beside its variable, so none is set without need.
  const isDefault = own === DEFAULT_ENDPOINT;
  const target = variableName(values.text("discovery-srv") ? "discovery-srv" : "endpoints");
  const forEtcdctl = hasTarget || isDefault ? {} : { [target]: own, [ADDED_VARIABLE]: own };
  return { ...environment, ...forEtcdx, ...forEtcdctl };
}

/** Beside another connection variable, the password may be that of another cluster. */
function contextPassword(environment: Environment): string | undefined {
  return connectionVariables(environment).length === 1 ? environment[PASSWORD_VARIABLE] : undefined;
}

interface ContextChoice {
  readonly context?: string | undefined;
  /** Set if a selected context is not used. The default endpoint must not take its place. */
  readonly bypassed?: { readonly text: string; readonly isOnCommandLine: boolean };
}

function chooseContext({ values, environment }: Call, mayUseCurrent: boolean): ContextChoice {
  if (values.changed(CONTEXT)) return { context: values.text(CONTEXT) };
  const hasTarget = (name: string): boolean => values.changed(name) && values.get(name) !== "";
  if (!mayUseCurrent || hasTarget("endpoints") || hasTarget("discovery-srv")) return {};
  const isOnCommandLine = values.changed(CLIENT_CONFIG);
  const variable = connectionVariables(environment).find((name) => name !== PASSWORD_VARIABLE);
  const named = environment[variableName(CONTEXT)];
  if (named && variable !== undefined && !isOnCommandLine) {
    const both = `${variableName(CONTEXT)} and ${variable} are both set`;
    throw badArguments(`${both}: unset one of them, or choose with --context`);
  }
  if (named && !isOnCommandLine) return { context: named };
  // An unset shell variable must not select the current context, or the default endpoint.
  const selectors = [CONTEXT, ...TARGETS].map(variableName);
  const empty = selectors.find((name) => environment[name] === "");
  if (empty !== undefined && !isOnCommandLine && !selectors.some((name) => environment[name]))
    throw badArguments(`${empty} is empty; give it a value, or unset it`);
  const store = new ContextStore(environment);
  // A damaged file of the current context must not hinder a command that names its cluster.
  const context = named || (isOnCommandLine ? store.currentIfIntact() : store.current());
  // A password alone is that of the context's user.
  const flag = CONNECTION_FLAGS.find((name) => name !== "password" && values.changed(name));
  const other = flag === undefined ? variable : `--${flag}`;
  if (context === undefined || other === undefined) return { context };
  const text = `the ${named ? "" : "current "}context ${context} is not used, because ${other} is set`;
  return { bypassed: { text, isOnCommandLine } };
}

function applyContext(call: Call, name: string): void {
  const { values, environment } = call;
  const store = new ContextStore(environment);
  const [settings, path] = [store.read(name), store.fileOf(name)];
  if (!settings.has("endpoints") && !settings.has("discovery-srv"))
    throw badArguments(`context ${name}: ${path} has no endpoints`);
  const own = addresses(settings.get("endpoints"));
  const isPart = (flag: string): boolean =>
    flag === "endpoints"
      ? addresses(values.list(flag).join()).every((address) => own.includes(address))
      : flag === "password" && settings.has("user");
  const other = CONNECTION_FLAGS.find((flag) => values.changed(flag) && !isPart(flag));
  if (other !== undefined) {
    const rule = other === "endpoints" ? "can only choose among its endpoints" : "cannot change it";
    throw badArguments(`the context ${name} is used whole, and --${other} ${rule}`);
  }
  if (settings.has("password") && process.platform !== "win32" && statSync(path).mode & 0o044)
    call.reporter.note(
      `other users can read the password in ${escapeForTerminal(path)}: use chmod 600`,
    );
  const password = contextPassword(environment);
  const lacksPassword = !settings.has("password") && /^[^:]+$/.test(settings.get("user") ?? "");
  const more = password && lacksPassword ? [["password", password] as const] : [];
  applySettings(values, new Map([...settings, ...more]), path);
}

function applyClientFile(call: Call, path: string, applyVariables: ApplyVariables): void {
  const { values, environment } = call;
  const settings = new Map(readSettings(path));
  const isFileFirst = values.ownText(CLIENT_CONFIG) !== "";
  const foreign = foreignVariable(call, settings);
  const file = escapeForTerminal(path);
  let variables = environment;
  if (foreign !== undefined && (isFileFirst || values.changed("endpoints"))) {
    variables = withoutConnection(environment);
    const overridden = ["endpoints", CLIENT_CONFIG, ...settings.keys()].map(variableName);
    const lost = connectionVariables(environment).filter((name) => !overridden.includes(name));
    if (lost.length > 0)
      call.reporter.note(
        `ignoring ${lost.join(", ")}: ${foreign} names another cluster than ${file}`,
      );
  } else if (foreign !== undefined) {
    const to = escapeForTerminal(environment[foreign] ?? "");
    throw badArguments(
      `${foreign} names ${to}, which is not the cluster of ${file}: unset one of the variables, or choose with --endpoints or --${CLIENT_CONFIG}`,
    );
  }
  if (isFileFirst) applySettings(values, settings, path);
  applyVariables(variables);
  if (!isFileFirst) applySettings(values, settings, path);
}

/** The variable that names a cluster, if that shares no endpoint with the file or the command line. */
function foreignVariable({ values, environment }: Call, settings: Settings): string | undefined {
  if (!TARGETS.some((name) => settings.has(name))) return undefined;
  return ["discovery-srv", "endpoints"]
    .filter((name) => {
      const given = values.changed(name) ? String(values.get(name)) : "";
      const own = [...addresses(settings.get(name)), ...addresses(given)];
      const named = addresses(environment[variableName(name)]);
      return named.length > 0 && !named.some((address) => own.includes(address));
    })
    .map(variableName)[0];
}

function sharesAddress(one: string, other: string | undefined): boolean {
  return addresses(one).some((address) => addresses(other).includes(address));
}

/** A list of endpoints in a form in which two spellings of an address are equal. */
function addresses(list = ""): string[] {
  return list
    .split(",")
    .map((endpoint) => parseEndpoint(endpoint.trim()).address.toLowerCase())
    .map((address) => address.replace(/^localhost:/, "127.0.0.1:"))
    .filter((address) => address !== "");
}
