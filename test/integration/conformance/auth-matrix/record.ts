// SPDX-License-Identifier: Apache-2.0
//
// Records the answers of genuine etcd: node test/integration/conformance/auth-matrix/record.ts

import { writeFileSync } from "node:fs";
import { GrpcClient } from "../../../support/harness/grpc-client.ts";
import { genuineCommand } from "../../../support/harness/server-command.ts";
import { ServerProcess } from "../../../support/harness/server-process.ts";
import { CertificatePort } from "../subjects/certificate-port.ts";
import { askEverything } from "./answers.ts";
import { AuthWorld } from "./world.ts";

const genuine = genuineCommand();
if (genuine === undefined) throw new Error("npm run interop:build first");
const port = await CertificatePort.create(["--bcrypt-cost=4"]);
const server = await ServerProcess.start(genuine, port.options);
const client = new GrpcClient(server.endpoint);
const certified = await port.client("certificate");
const answers = await askEverything(await AuthWorld.open(client, certified));
for (const each of [client, certified]) each.close();
await server.dispose();
port.dispose();
const file = new URL("recorded.json", import.meta.url);
writeFileSync(file, `${JSON.stringify(answers, undefined, 2)}\n`);
