// SPDX-License-Identifier: Apache-2.0
//
// The thread that serves gofail's protocol.

import { createServer } from "node:http";
import { workerData } from "node:worker_threads";
import { GofailService } from "./gofail-service.ts";
import { type GofailSetup, Heard } from "./gofail-setup.ts";
import { FailpointTable } from "./table.ts";

const { memory, address, settings, heard }: GofailSetup = workerData;
const service = new GofailService(new FailpointTable(memory), settings);
const { hostname, port } = new URL(`http://${address}`);

const tell = (result: number): void => {
  Atomics.store(heard, 0, result);
  Atomics.notify(heard, 0);
};
createServer(service.handle)
  .once("error", () => tell(Heard.failure))
  .listen(Number(port), hostname.replace(/^\[|\]$/g, ""), () => tell(Heard.success));
