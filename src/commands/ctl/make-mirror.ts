// SPDX-License-Identifier: Apache-2.0

import { type Call, command } from "../../cli/command.ts";
import { openSession, readTls, type Session, withClient } from "../../cli/connect.ts";
import { forceFlag } from "../../cli/failures/command-reporter.ts";
import { badArguments, CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import type { FlagValues } from "../../cli/flags/flag.ts";
import { boolFlag, int64Flag, textFlag, uintFlag } from "../../cli/flags/flag.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import { historyOf } from "../../cli/keys/open-history.ts";
import { askPassword, passwordLogin } from "../../cli/terminal/password.ts";
import type { Terminal } from "../../cli/terminal/terminal.ts";
import { Waiting } from "../../cli/terminal/waiting.ts";
import type { ClientOptions } from "../../client/index.ts";
import { Mirror } from "./make-mirror/mirror.ts";

export const makeMirror = command({
  words: ["make-mirror"],
  group: CtlGroup.utility,
  summary: "Mirrors keys to another cluster continuously",
  examples: ["make-mirror --prefix /app/ 10.0.0.2:2379"],
  synopsis: "make-mirror [options] <destination>",
  args: {
    destination: {
      name: "destination",
      required: true,
      description: "endpoint of the destination cluster",
    },
  },
  flags: {
    prefix: textFlag("prefix of the keys to mirror"),
    rev: int64Flag("mirror only changes from this revision on, without copying the existing keys"),
    "max-txn-ops": uintFlag("maximum number of changes per transaction", 128n),
    "dest-prefix": textFlag("prefix of the keys at the destination"),
    "no-dest-prefix": boolFlag("strip the prefix at the destination"),
    "dest-cert": textFlag("client certificate file for the destination"),
    "dest-key": textFlag("client key file for the destination"),
    "dest-cacert": textFlag("CA bundle to verify the destination's certificate with"),
    "dest-insecure-transport": boolFlag("do not use TLS for the destination", {
      value: true,
    }),
    "dest-user": textFlag("user[:password] to authenticate as at the destination"),
    "dest-password": textFlag("password to authenticate with at the destination"),
  },
  ownFlags: { force: forceFlag },
  run,
});

const REPORT_MS = 30_000;

/** @throws {CommandFailure} always: a mirror works until something ends it */
async function run(call: Call): Promise<number> {
  const { positional, values } = call;
  const [destination] = positional;
  if (destination === undefined || positional.length !== 1) {
    throw badArguments("make-mirror takes one destination argument");
  }
  const tls = destinationTls(values);
  const session = await openSession(call);
  if (values.bool("no-dest-prefix") && values.text("dest-prefix") !== "") {
    throw badArguments(
      "`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one",
    );
  }
  const { tls: _, login: __, onWait, ...shared } = session.options;
  const login = destinationLogin(call);
  const there = {
    ...shared,
    endpoints: [destination],
    ...(tls === undefined ? {} : { tls }),
    ...(login === undefined ? {} : { login }),
  };
  // The source's diagnosis would name the wrong endpoints.
  const waiting = onWait && { onWait: new Waiting(call.terminal, there).begin };
  const reason = await mirror(call, session, { ...there, ...waiting });
  // Without a reason, etcdctl prints Go's nil error.
  throw new CommandFailure(ExitCode.error, reason ?? "<nil>");
}

function destinationTls(values: FlagValues): ClientOptions["tls"] {
  return readTls({
    cert: values.text("dest-cert"),
    key: values.text("dest-key"),
    cacert: values.text("dest-cacert"),
    insecureTransport: values.bool("dest-insecure-transport"),
    insecureSkipVerify: false,
  });
}

function destinationLogin({ values, terminal }: Call): ClientOptions["login"] {
  const ask = (): string => askPassword(terminal, "Destination Password: ");
  return passwordLogin(values.text("dest-user"), values.text("dest-password"), ask);
}

function mirror(call: Call, session: Session, there: ClientOptions): Promise<string | undefined> {
  const { values, terminal, program } = call;
  const named = values.text("dest-prefix");
  return withClient(there, (destination) =>
    withClient(session.options, (source) =>
      reporting(
        new Mirror({
          source,
          destination,
          prefix: values.text("prefix"),
          destinationPrefix: values.bool("no-dest-prefix") ? "" : named === "" ? undefined : named,
          revision: values.counter("rev"),
          operationsMax: values.counter("max-txn-ops"),
          history: program.isExact ? undefined : historyOf(call, session, source),
          reporter: call.reporter,
        }),
        terminal,
      ),
    ),
  );
}

/** Runs the mirror, and periodically prints the number of keys that it has copied. */
async function reporting(mirror: Mirror, terminal: Terminal): Promise<string | undefined> {
  const timer = setInterval(() => terminal.out(`${mirror.count}\n`), REPORT_MS);
  try {
    return await mirror.run();
  } finally {
    clearInterval(timer);
  }
}
