// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// Responses that S3 and compatible servers give, but rclone does not.

import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer, type IncomingHttpHeaders } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import {
  createEmpty,
  deleteObject,
  listObjects,
  listPages,
  readObject,
  uploadFile,
} from "../../../src/platform/s3.ts";
import { authorities, proxyVariables } from "../../../src/platform/s3-agents.ts";
import { s3Environment } from "../../support/harness/s3-server.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runOther } from "../commands/run-ctl.ts";

const PREFIX = "s3://bucket/etcd";

type Response = readonly [status: number, body?: string];

let respond: (method: string, query: URLSearchParams) => Response;
let headers: IncomingHttpHeaders = {};
const server = createServer((request, response) => {
  headers = request.headers;
  request.resume().once("end", () => {
    const { searchParams } = new URL(request.url ?? "", "http://server");
    const [status, body] = respond(request.method ?? "", searchParams);
    response.writeHead(status).end(body);
  });
});

beforeAll(async () => {
  await once(server.listen(0, "127.0.0.1"), "listening");
  const variables = s3Environment((server.address() as AddressInfo).port);
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
});

afterAll(() => {
  vi.unstubAllEnvs();
  server.close().closeAllConnections();
});

const failure = (status: number, code: string): Response => [
  status,
  `<Error><Code>${code}</Code></Error>`,
];
const success = (fields: string): Response => [200, `<Result>${fields}</Result>`];

test("a listing continues after an empty page, and a web page is no listing", async () => {
  respond = (_, query) =>
    success(
      query.has("continuation-token")
        ? "<IsTruncated>false</IsTruncated><Contents><Key>etcd/a</Key><Size>1</Size></Contents>"
        : "<IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>",
    );
  expect(await listObjects(PREFIX)).toEqual([{ name: "a", bytes: 1 }]);
  respond = () => [200, "<html><body>Sign in</body></html>"];
  await expect(listObjects(PREFIX)).rejects.toThrow("is not a listing");
});

test("a missing object counts as deleted, and an empty one can be read", async () => {
  respond = (method) =>
    method === "GET" ? failure(416, "InvalidRange") : failure(404, "NoSuchKey");
  await deleteObject(`${PREFIX}/a`);
  expect((await readObject(`${PREFIX}/a`).next()).done).toBe(true);
});

test("a part outlasts failures, and other uploads of the file are aborted only afterwards", async () => {
  const path = join(tempDir(), "backup");
  writeFileSync(path, Buffer.alloc((8 << 20) + 1));
  const steps: string[] = [];
  let failures = 3;
  respond = (method, query) => {
    if (query.get("partNumber") === "2" && failures-- > 0) return failure(500, "InternalError");
    if (method === "GET")
      return success("<Upload><Key>etcd/a</Key><UploadId>other</UploadId></Upload>");
    steps.push(`${method} ${query.get("uploadId") ?? "new"}`);
    return method === "DELETE"
      ? failure(500, "InternalError")
      : success("<UploadId>own</UploadId>");
  };
  await uploadFile(path, `${PREFIX}/a`);
  expect([...new Set(steps)]).toEqual(["POST new", "PUT own", "POST own", "DELETE other"]);
});

test("only the first page of a listing has its start", async () => {
  const starts: (string | null)[] = [];
  respond = (_, query) =>
    success(
      starts.push(query.get("start-after")) === 1
        ? "<IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>"
        : "<IsTruncated>false</IsTruncated>",
    );
  for await (const page of listPages(PREFIX, { after: "b" })) expect(page).toEqual([]);
  expect(starts).toEqual(["etcd/b", null]);
});

test("uploads name the KMS key, and rejected credentials are loaded again", async () => {
  vi.stubEnv("AWS_S3_SSE_KMS_KEY_ID", "alias/etcd");
  vi.stubEnv("AWS_ACCESS_KEY_ID", "ROTATED");
  respond = () =>
    headers.authorization?.includes("ROTATED") ? [200] : failure(400, "ExpiredToken");
  await createEmpty(`${PREFIX}/a`).catch(() => createEmpty(`${PREFIX}/a`));
  expect(headers).toMatchObject({
    "x-amz-server-side-encryption": "aws:kms",
    "x-amz-server-side-encryption-aws-kms-key-id": "alias/etcd",
  });
});

test.each([
  ["https://10.1.2.3:9000", undefined],
  ["http://127.0.0.1:9000", undefined],
  ["https://10.2.0.1", "http://proxy.test:3128"],
  [undefined, "http://proxy.test:3128"],
])("the endpoint %s has the proxy %s", (endpoint, proxy) => {
  const variables = { https_proxy: "proxy.test:3128", NO_PROXY: "corp.test, 10.1.0.0/16" };
  expect(proxyVariables(variables, endpoint)["HTTPS_PROXY"]).toBe(proxy);
});

test("an invalid proxy is ignored", () => {
  const variables = { HTTPS_PROXY: "http://user:pass#word@proxy.test" };
  expect(proxyVariables(variables, undefined)["HTTPS_PROXY"]).toBe("");
});

test.each(["SSL_CERT_FILE", "AWS_CA_BUNDLE"])("a missing file in %s is skipped", (name) => {
  vi.stubEnv(name, join(tempDir(), "missing.pem"));
  expect(authorities().length).toBeGreaterThan(0);
});

test("an endpoint without a scheme names its variable", async () => {
  const words = [
    join(import.meta.dirname, "../../../bin/etcdx"),
    "util",
    "snapshot",
    "list",
    PREFIX,
  ];
  const environment = { ...s3Environment(1), AWS_ENDPOINT_URL_S3: "127.0.0.1:1" };
  const { code, stderr } = await runOther([process.execPath], words, { environment });
  expect([code, stderr]).toEqual([1, expect.stringContaining("AWS_ENDPOINT_URL_S3 must be a URL")]);
});
