// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { request } from "node:http";
import { text } from "node:stream/consumers";
import { describe, expect, test } from "vitest";
import { AlarmType } from "../../../../src/api/gen/etcdserverpb.ts";
import { activate, disarmAll, memberId } from "../subjects/alarms.ts";
import { sharedStore, withFreshStore } from "../subjects/store.ts";
import { describeCases } from "../subjects/subject.ts";

interface Answer {
  readonly status: number | undefined;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: string;
}

/** Sends one request with any headers: `fetch` does not allow changing Host. */
async function ask(
  url: string,
  method = "GET",
  headers: Readonly<Record<string, string>> = {},
  body = "",
): Promise<Answer> {
  const sent = request(url, { method, headers });
  sent.end(body);
  const [answer] = await new Promise<[import("node:http").IncomingMessage]>((resolve, reject) => {
    sent.once("response", (response) => resolve([response])).once("error", reject);
  });
  return { status: answer.statusCode, headers: answer.headers, body: await text(answer) };
}

const HEALTHY = '{"health":"true","reason":""}';

describeCases("HTTP", () => {
  const store = sharedStore();
  const get = (path: string): Promise<Answer> => ask(`${store().server.url}${path}`);
  const post = (path: string, body: unknown): Promise<Answer> =>
    ask(`${store().server.url}/v3/${path}`, "POST", {}, JSON.stringify(body));

  test("S-457 a healthy member says so", async () => {
    expect(await get("/health")).toMatchObject({ status: 200, body: HEALTHY });
  });

  describe("with an alarm", () => {
    const withAlarm = async (type: AlarmType, body: () => Promise<void>): Promise<void> => {
      await activate(store(), type, await memberId(store()));
      try {
        await body();
      } finally {
        await disarmAll(store());
      }
    };

    test("S-459 a member without space is not healthy", () =>
      withAlarm(AlarmType.NOSPACE, async () => {
        const body = '{"health":"false","reason":"ALARM NOSPACE"}\n';
        expect(await get("/health")).toMatchObject({ status: 503, body });
      }));

    test("S-460 unless that is left out", () =>
      withAlarm(AlarmType.NOSPACE, async () => {
        expect(await get("/health?exclude=NOSPACE")).toMatchObject({ status: 200, body: HEALTHY });
      }));

    test("S-461 a corrupt member lives, and is not ready", () =>
      withAlarm(AlarmType.CORRUPT, async () => {
        const { status, body } = await get("/readyz");
        expect(status).toBe(503);
        expect(body).toContain("[-]data_corruption failed: alarm activated: CORRUPT\n");
        expect(await get("/livez")).toMatchObject({ status: 200, body: "ok\n" });
      }));
  });

  test("S-464 a ready member lists its checks when it is asked to", async () => {
    const { status, body } = await get("/readyz?verbose");
    const checks = ["data_corruption", "linearizable_read", "non_learner", "serializable_read"];
    const lines = ["", ...checks.map((name) => `[+]${name} ok`), "ok"];
    expect([status, body.split("\n").sort()]).toEqual([200, lines]);
  });

  test("S-465 each check has a path", async () => {
    expect(await get("/readyz/serializable_read")).toMatchObject({ status: 200, body: "ok\n" });
  });

  test.each(["/v2/keys", "/v2/members"])(
    "O-http-1 of API v2 there is nothing: %s",
    async (path) => {
      for (const method of ["GET", "PUT"]) {
        const answer = await ask(`${store().server.url}${path}`, method);
        expect(answer).toMatchObject({ status: 404, body: "404 page not found\n" });
      }
    },
  );

  test("S-466 probes are only read", async () => {
    for (const path of ["/health", "/readyz"]) {
      const { status, headers } = await ask(`${store().server.url}${path}`, "POST");
      expect([status, headers["allow"]]).toEqual([405, "GET"]);
    }
  });

  test("S-467 the versions of server, cluster and store", async () => {
    const { body } = await get("/version");
    expect(JSON.parse(body)).toEqual({
      etcdserver: expect.stringMatching(/^3\.7\./),
      etcdcluster: "3.7.0",
      storage: expect.any(String),
    });
  });

  test("S-468 metrics under their names", async () => {
    const { status, body } = await get("/metrics");
    expect(status).toBe(200);
    for (const name of [
      "etcd_server_has_leader 1",
      "etcd_server_quota_backend_bytes ",
      "etcd_mvcc_db_total_size_in_bytes ",
      "grpc_server_handled_total{",
    ]) {
      expect(body).toContain(`\n${name}`);
    }
  });

  test("S-469 what was healthy is no failure", () =>
    withFreshStore(async ({ server }) => {
      await ask(`${server.url}/health`);
      expect((await ask(`${server.url}/metrics`)).body).toContain(
        "\netcd_server_health_failures 0\n",
      );
    }));

  test("S-470 what is zero is left out of JSON", async () => {
    const { body } = await post("kv/range", { key: "YQ==" });
    expect(Object.keys(JSON.parse(body))).toEqual(["header"]);
  });

  test("S-471 unknown fields are ignored", async () => {
    expect(await post("kv/range", { key: "YQ==", unknown: [1] })).toMatchObject({ status: 200 });
  });

  test("S-472 an error has code and message, and the status that goes with the code", async () => {
    const { status, body } = await post("kv/range", {});
    const error = { code: 3, message: "etcdserver: key is not provided" };
    expect([status, JSON.parse(body)]).toEqual([400, error]);
  });

  test("S-473 a watch answers line by line", async () => {
    const sent = request(`${store().server.url}/v3/watch`, { method: "POST" });
    sent.on("error", () => {});
    sent.end('{"create_request":{"key":"YQ=="}}');
    const line = await new Promise<string>((resolve) => {
      sent.once("response", (response) => response.once("data", (data) => resolve(String(data))));
    });
    sent.destroy();
    expect(line.endsWith("\n")).toBe(true);
    expect(JSON.parse(line)).toMatchObject({ result: { created: true } });
  });

  test("S-474 a name that is not in the list of hosts is refused", () =>
    withFreshStore(
      async ({ server }) => {
        const asked = (host: string): Promise<Answer> =>
          ask(`${server.url}/version`, "GET", { Host: host });
        const { status, headers, body } = await asked("evil.example:2379");
        expect([status, headers["content-type"]]).toEqual([421, "text/plain; charset=utf-8"]);
        expect(body).toContain('  - e.g. etcd --host-whitelist "evil.example"\n');
        expect(body).toContain('"DNS Rebinding" attacks (CVE-2018-5702).\n');
        for (const host of ["good.example", "good.example:80", "127.0.0.1:2379"]) {
          expect((await asked(host)).status).toBe(200);
        }
      },
      { args: ["--host-whitelist", "good.example,127.0.0.1"] },
    ));

  test("S-475 scripts of any origin may call, unless some are named", async () => {
    const origin = "access-control-allow-origin";
    const headers = { Origin: "http://a.example:8080" };
    const answer = await ask(`${store().server.url}/v3/kv/range`, "OPTIONS", headers);
    expect([answer.status, answer.headers[origin]]).toEqual([200, "*"]);
    await withFreshStore(
      async ({ server }) => {
        const named = await ask(`${server.url}/version`, "GET", headers);
        expect(named.headers[origin]).toBe("http://a.example:8080");
        const other = await ask(`${server.url}/version`, "GET", {
          Origin: "http://b.example:8080",
        });
        expect([other.status, other.headers[origin]]).toEqual([200, undefined]);
      },
      { args: ["--cors", "http://a.example:8080,http://c.example:80"] },
    );
  });
});
