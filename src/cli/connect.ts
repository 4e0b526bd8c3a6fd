// SPDX-License-Identifier: Apache-2.0

import { goQuote } from "../base/go-quote.ts";
import { readLimitedFile } from "../base/limited-file.ts";
import { systemErrorText } from "../base/system-error.ts";
import {
  type AttemptFailure,
  Client,
  type ClientLogin,
  type ClientOptions,
  ClientOptionsError,
  RpcError,
  srvEndpoints,
  type TlsOptions,
} from "../client/index.ts";
import type { Call } from "./command.ts";
import { applyConnection } from "./contexts/connection-source.ts";
import { badArguments, CommandFailure, ExitCode } from "./failures/exit-code.ts";
import { CLIENT_CONFIG } from "./flags/client-config.ts";
import { applyEnvironment, variableName } from "./flags/environment.ts";
import { type FlagValues, formatFlagValue } from "./flags/flag.ts";
import { outputFormat } from "./flags/output-format.ts";
import { authoritiesProblem, keyPairProblem } from "./key-pair.ts";
import type { Print, Printer, PrintOptions } from "./print/printable.ts";
import { createPrinter, type Format } from "./print/printer.ts";
import { isInteractive, isPersonHelped, isTableFitted } from "./terminal/interactive.ts";
import { logLine } from "./terminal/log-line.ts";
import { askPassword, passwordLogin } from "./terminal/password.ts";
import { COLUMNS_DEFAULT, type Terminal } from "./terminal/terminal.ts";

const NANOSECONDS_PER_MS = 1_000_000;

/** Milliseconds of a duration flag. */
export function durationMs(values: FlagValues, name: string): number {
  return Number(values.bigint(name)) / NANOSECONDS_PER_MS;
}

/** The deadline of a call that starts now. */
export function commandDeadline(values: FlagValues): number {
  return Date.now() + durationMs(values, "command-timeout");
}

/** A call's settings after reading the environment: output format and connection. */
export interface Session {
  readonly format: Format;
  readonly printer: Printer;
  readonly options: ClientOptions;
  /** The name of the context that the connection comes from. */
  readonly context?: string | undefined;
}

/** The connection of each command, for the advice after its failure, and whether nothing has named a cluster. */
export const openedSessions = new WeakMap<
  Terminal,
  { options: ClientOptions; isDefault: boolean }
>();

export interface SessionOptions {
  /** Variables of `ETCDCTL_` that the command reads itself. */
  readonly claimed?: readonly string[];
  readonly valueOnly?: boolean;
  /** Whether the answer is a list, which is printed as a table on a terminal. */
  readonly isList?: boolean;
  /** Whether only `--context` selects a context, as for a command that reads a file. */
  readonly ignoresCurrentContext?: boolean;
}

/**
 * Completes the flags from the environment, a client file or a context.
 * @throws {CommandFailure} for a conflict, an unknown format, or an unusable file
 */
export function readCallSettings(
  call: Call,
  { claimed = [], ignoresCurrentContext = false }: SessionOptions = {},
): Pick<Session, "format" | "context"> {
  const { values, terminal, program } = call;
  const names = [...Object.keys(program.globalFlags), "cluster"].filter(
    (name) => values.flag(name) !== undefined,
  );
  const source = { values, names, terminal, claimed, isExact: program.isExact === true };
  const context = applyConnection(
    call,
    (environment) => applyEnvironment({ ...source, environment }),
    !ignoresCurrentContext,
  );
  if (values.bool("debug")) printSettings(names, values, terminal);
  return { format: outputFormat(call), context };
}

/**
 * The session of a command with one call, and that call's deadline. As in etcdctl, the time runs
 * from the start, and only the flag sets it. A context or a client file can set it too, and their
 * time runs after the prompt for the password.
 */
export async function openTimedSession(
  call: Call,
  options?: SessionOptions,
): Promise<Session & { readonly deadlineMs: number }> {
  const early = commandDeadline(call.values);
  const session = await openSession(call, options);
  const isSaved = session.context !== undefined || call.values.ownText(CLIENT_CONFIG) !== "";
  return { ...session, deadlineMs: isSaved ? commandDeadline(call.values) : early };
}

/**
 * Reads the environment and determines format and connection.
 * @throws {CommandFailure} for a conflict, an unknown format, or unusable settings
 */
export async function openSession(call: Call, options: SessionOptions = {}): Promise<Session> {
  const { values, terminal } = call;
  const { format, context } = readCallSettings(call, options);
  const hex = values.bool("hex");
  const isForPerson = isInteractive(call);
  const printOptions = { hex, valueOnly: options.valueOnly ?? false, isQuoted: isForPerson };
  let printer = await printerOf(values.ownText("decode"), format, printOptions);
  const isTable = format === "table" && isTableFitted(call);
  if (options.isList === true && (isForPerson || isTable)) {
    const { personPrinter } = await import("./print/person.ts");
    printer = personPrinter(printer, terminal.errorColumns() ?? COLUMNS_DEFAULT, isTable);
  }
  const seeksLeader = call.program.isExact !== true;
  const clientOptions: ClientOptions = {
    ...(await connection(values, terminal, context)),
    seeksLeader,
    // Only etcdctl logs each attempt. Otherwise the advice after a failure names the cause.
    ...(call.program.isExact && { onAttemptFailure: attemptReporter(terminal, "etcd-client") }),
  };
  const session = { format, printer, context, options: clientOptions };
  const isDefault = !values.changed("endpoints") && !values.changed("discovery-srv");
  const opened = { options: clientOptions, isDefault };
  openedSessions.set(terminal, opened);
  if (!isPersonHelped(call.program, terminal)) return session;
  const { Waiting } = await import("./terminal/waiting.ts");
  const { begin: onWait } = new Waiting(terminal, clientOptions);
  opened.options = { ...clientOptions, onWait };
  return { ...session, options: opened.options };
}

/** @throws {CommandFailure} for values of an unknown kind */
async function printerOf(decode: string, format: Format, options: PrintOptions): Promise<Printer> {
  if (decode === "") return createPrinter(format, options);
  if (decode !== "k8s") {
    const text = `unknown --decode format ${decode}: the only one is k8s`;
    throw badArguments(text);
  }
  return (await import("./print/decoded.ts")).decodedPrinter(format, options);
}

/** Flags with secret values; a user may contain its password after a colon. */
const SECRETS: ReadonlySet<string> = new Set(["auth-jwt-token", "password", "user"]);

/** The debug flag's list: every setting as its environment variable. */
function printSettings(names: readonly string[], values: FlagValues, terminal: Terminal): void {
  for (const name of [...names].sort()) {
    const flag = values.flag(name);
    if (flag === undefined) continue;
    const isSecret = SECRETS.has(name) && values.text(name) !== "";
    const text = isSecret ? "***" : formatFlagValue(flag, values.get(name));
    terminal.error(`${variableName(name)}=${text}\n`);
  }
}

/** The endpoints from a domain's SRV records, or the configured ones if there are none. */
async function endpointsOf(values: FlagValues, terminal: Terminal): Promise<string[]> {
  const found = await discoveredEndpoints(values, terminal);
  if (found.length > 0) return found;
  return values.list("endpoints").map((endpoint) => endpoint.trim());
}

async function discoveredEndpoints(values: FlagValues, terminal: Terminal): Promise<string[]> {
  const domain = values.flag("discovery-srv") === undefined ? "" : values.text("discovery-srv");
  if (domain === "") return [];
  const found = await srvEndpoints(domain, values.text("discovery-srv-name")).catch(
    (error: Error) => {
      throw new CommandFailure(ExitCode.error, error.message);
    },
  );
  return found.flatMap(({ url }) => {
    if (values.bool("insecure-discovery") || url.startsWith("https://")) return [url];
    terminal.error(`ignoring discovered insecure endpoint ${goQuote(url)}\n`);
    return [];
  });
}

async function connection(
  values: FlagValues,
  terminal: Terminal,
  context: string | undefined,
): Promise<ClientOptions> {
  let tls: TlsOptions | undefined;
  try {
    tls = tlsOptions(values);
  } catch (error) {
    if (context === undefined || !(error instanceof CommandFailure)) throw error;
    throw badArguments(`context ${context}: ${error.message}`);
  }
  const login = loginOptions(values, terminal, context);
  return {
    endpoints: await endpointsOf(values, terminal),
    dialTimeoutMs: durationMs(values, "dial-timeout"),
    keepaliveTimeMs: durationMs(values, "keepalive-time"),
    keepaliveTimeoutMs: durationMs(values, "keepalive-timeout"),
    sendBytesMax: bytesMax(values, "max-request-bytes"),
    receiveBytesMax: bytesMax(values, "max-recv-bytes"),
    ...(tls === undefined ? {} : { tls }),
    ...(login === undefined ? {} : { login }),
  };
}

/** A token takes precedence over a user. */
function loginOptions(
  values: FlagValues,
  terminal: Terminal,
  context: string | undefined,
): ClientLogin | undefined {
  const token = values.text("auth-jwt-token");
  if (token !== "") return { token };
  // Standard output may be a file, where nobody would see the prompt.
  const prompting = { line: terminal.line.bind(terminal), out: terminal.error.bind(terminal) };
  const ask = (): string =>
    context === undefined
      ? askPassword(terminal, "Password: ")
      : askPassword(prompting, `Password for the context ${context}: `);
  return passwordLogin(values.text("user"), values.text("password"), ask);
}

/** Like 0, a negative value means the default. */
function bytesMax(values: FlagValues, name: string): number {
  return Math.max(values.counter(name), 0);
}

/** @throws {CommandFailure} for a file name that was given but is empty */
export function tlsOptions(values: FlagValues): TlsOptions | undefined {
  const empty = ["cert", "key", "cacert"].find(
    (name) => values.changed(name) && values.text(name) === "",
  );
  if (empty !== undefined) {
    const text = `empty string is passed to --${empty} option`;
    throw badArguments(text);
  }
  return readTls({
    cert: values.text("cert"),
    key: values.text("key"),
    cacert: values.text("cacert"),
    insecureTransport: values.bool("insecure-transport"),
    insecureSkipVerify: values.bool("insecure-skip-tls-verify"),
  });
}

/** The TLS flags: file names, empty if not given. */
export interface TlsSettings {
  readonly cert: string;
  readonly key: string;
  readonly cacert: string;
  readonly insecureTransport: boolean;
  readonly insecureSkipVerify: boolean;
}

/**
 * Reads the given files; undefined without TLS.
 * @throws {CommandFailure} for a file that is missing, unreadable, not PEM, or without its
 * counterpart
 */
export function readTls(settings: TlsSettings): TlsOptions | undefined {
  const { cert, key, cacert, insecureSkipVerify } = settings;
  if ((cert === "") !== (key === "")) {
    throw new CommandFailure(
      ExitCode.badArguments,
      `KeyFile and CertFile must both be present[key: ${key}, cert: ${cert}]`,
    );
  }
  const wanted = cert !== "" || cacert !== "" || insecureSkipVerify;
  if (!wanted && settings.insecureTransport) return undefined;
  return {
    insecureSkipVerify,
    ...(cert === "" ? {} : readPair(cert, key)),
    ...(cacert === "" ? {} : { authorities: readAuthorities(cacert) }),
    paths: { ...(cert && { certificate: cert, key }), ...(cacert && { authorities: cacert }) },
  };
}

function readPair(cert: string, key: string): Pick<TlsOptions, "certificate" | "key"> {
  const pair = { certificate: readPem(cert), key: readPem(key) };
  refuseTls(keyPairProblem(pair.certificate, pair.key));
  return pair;
}

function readAuthorities(path: string): Uint8Array {
  const authorities = readPem(path);
  refuseTls(authoritiesProblem(authorities));
  return authorities;
}

function refuseTls(problem: string | undefined): void {
  if (problem !== undefined) throw badArguments(problem);
}

function readPem(path: string): Uint8Array {
  try {
    return readLimitedFile(path);
  } catch (error) {
    const reason = systemErrorText(error);
    throw new CommandFailure(ExitCode.badArguments, `open ${path}: ${reason}`, { cause: error });
  }
}

// The middle part of the target is a memory address in the Go client; ours has none.
const TARGET_PREFIX = "etcd-endpoints://0x0/";

/** Logs every failed attempt of a call. */
export function attemptReporter(
  terminal: Terminal,
  logger: string,
): (failure: AttemptFailure) => void {
  return (failure) => terminal.error(failureLine(failure, logger));
}

function failureLine(failure: AttemptFailure, logger: string): string {
  const { peer } = failure;
  const peerText =
    peer === undefined
      ? "Peer{Addr: <nil>, LocalAddr: <nil>, AuthInfo: <nil>}"
      : `Peer{Addr: '${peer.remote}', LocalAddr: '${peer.local}', ` +
        `AuthInfo: '${peer.secure ? "tls" : "insecure"}'}`;
  return logLine("warn", [
    ["logger", logger],
    ["caller", "v3@v3.7.5/retry_interceptor.go:68"],
    ["msg", "retrying of unary invoker failed"],
    ["target", TARGET_PREFIX + failure.target],
    ["peer", peerText],
    ["method", failure.method],
    ["attempt", failure.attempt],
    ["error", failure.error],
  ]);
}

/**
 * Runs `work` with a client and closes it.
 * @throws {CommandFailure} if the client cannot be created or a call fails
 */
export async function withClient<T>(
  options: ClientOptions,
  work: (client: Client) => Promise<T>,
): Promise<T> {
  let client: Client | undefined;
  try {
    client = new Client(options);
    if (options.login !== undefined) await logIn(client, options);
    const result = await work(client);
    // Some work, such as the renewal of a lease, takes a closed client for its regular end.
    if (client.hopeless !== undefined) throw client.hopeless;
    return result;
  } catch (error) {
    if (error instanceof ClientOptionsError) {
      throw new CommandFailure(ExitCode.badConnection, error.message, { cause: error });
    }
    if (error instanceof RpcError) {
      throw new CommandFailure(ExitCode.error, error.message, { cause: error });
    }
    throw error;
  } finally {
    client?.close();
  }
}

/** @throws {CommandFailure} if it is unusable */
async function logIn(client: Client, { dialTimeoutMs }: ClientOptions): Promise<void> {
  try {
    await client.logIn(
      dialTimeoutMs === undefined ? {} : { deadlineMs: Date.now() + dialTimeoutMs },
    );
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    throw new CommandFailure(ExitCode.badConnection, error.message, { cause: error });
  }
}

/**
 * Prints an answer.
 * @throws {CommandFailure} if the format does not exist for it
 */
export function printAnswer<T>(
  terminal: Terminal,
  format: Format,
  print: Print<T> | undefined,
  answer: T,
): void {
  if (print === undefined) {
    const text = `${format} not supported as output format`;
    throw new CommandFailure(ExitCode.badFeature, text);
  }
  terminal.out(print(answer));
}
