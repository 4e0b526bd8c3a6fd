// SPDX-License-Identifier: Apache-2.0

import { existsSync, readFileSync } from "node:fs";
import { join, parse } from "node:path";
import { errorText } from "../../base/error-text.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { badArguments } from "../../cli/failures/exit-code.ts";
import type { FlagValues } from "../../cli/flags/flag.ts";
import { checkConfig, type ServerConfig } from "../../server/config/index.ts";
import { ENVIRONMENT_FILE, environmentVariables } from "../init/protection.ts";

/** The variables that say who accesses a bucket. They must all come from one place. */
const CREDENTIALS = [
  "AWS_ACCESS_KEY_ID",
  "AWS_SECRET_ACCESS_KEY",
  "AWS_SESSION_TOKEN",
  "AWS_PROFILE",
];

/** The server's parser reads the file, so that it has the server's defaults and errors. */
export function readMemberConfig(values: FlagValues): ServerConfig {
  const file = values.text("config-file");
  if (file === "")
    throw badArguments("--config-file is required; without one, use etcdx util snapshot restore");
  const argv = [`--config-file=${file}`];
  const { config, problems } = checkConfig(argv, {}, readFileSync, { programName: "etcdx" });
  if (config === undefined) throw badArguments(problems.join("\n"));
  if (config.isObserver)
    throw new OperatingError(`${file} is that of an observer: restore the voters instead`);
  if (config.forceNewCluster)
    throw new OperatingError(`remove force-new-cluster from ${file}: it would drop the others`);
  if (config.discovery !== undefined)
    throw new OperatingError(
      `${file} uses discovery: name the members with etcdx util snapshot restore --initial-cluster`,
    );
  return config;
}

/**
 * Adds the service's variables to those of this process. The caller's own ones win, since a member's
 * credentials may not be allowed to read.
 */
export function loadEnvironment(
  values: Pick<FlagValues, "text" | "changed">,
  environment: NodeJS.ProcessEnv,
): void {
  const { dir, name } = parse(values.text("config-file"));
  const file = values.text("environment-file") || join(dir, name, ENVIRONMENT_FILE);
  if (!values.changed("environment-file") && !existsSync(file)) return;
  const hasCredentials = CREDENTIALS.some((each) => environment[each]);
  try {
    for (const [variable, value] of environmentVariables(readFileSync(file, "utf8")))
      if (!hasCredentials || !CREDENTIALS.includes(variable)) environment[variable] ??= value;
  } catch (cause) {
    throw new OperatingError(`cannot use ${file}: ${errorText(cause)}`, { cause });
  }
}
