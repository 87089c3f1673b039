// Uses stompjs as a page does. Arguments: the directories of stompjs and ws, the URL and the vhost.
"use strict";

const assert = require("node:assert/strict");
const { test } = require("node:test");

const [library, ws, url, host] = process.argv.slice(2);
const Socket = require(ws);
const loaded = require(library);
const { Client } = loaded.Client ? loaded : globalThis.StompJs;

function scenario(name, options, run) {
  test(name, { timeout: 60_000 }, async () => {
    const client = new Client({
      webSocketFactory: () => new Socket(url, ["v12.stomp", "v11.stomp", "v10.stomp"]),
      connectHeaders: { login: "guest", passcode: "guest", host },
      reconnectDelay: 0,
      ...options,
    });
    try {
      client.activate();
      await event(client, "onConnect");
      await run(client);
    } finally {
      await client.deactivate();
    }
  });
}

function event(client, name) {
  return new Promise((resolve) => {
    client[name] = resolve;
  });
}

function first(client, destination, headers) {
  return new Promise((resolve) => client.subscribe(destination, resolve, headers));
}

for (const [name, options] of Object.entries({
  text: {},
  binary: { forceBinaryWSFrames: true },
  split: { splitLargeFrames: true, maxWebSocketChunkSize: 1001 },
})) {
  scenario(`a large message in ${name} frames`, options, async (client) => {
    const body = "grüße €".repeat(30_000);
    const arrival = first(client, `/topic/${name}.*`);
    client.publish({ destination: `/topic/${name}.a`, body, headers: { link: "a:b\n😀" } });
    const message = await arrival;
    assert.equal(message.body, body);
    assert.equal(message.headers.link, "a:b\n😀");
  });
}

scenario("a request with a temporary queue", {}, async (client) => {
  const reply = event(client, "onUnhandledMessage");
  client.publish({ destination: "/queue/rpc", headers: { "reply-to": "/temp-queue/t" } });
  const request = await first(client, "/queue/rpc", { ack: "client" });
  const transaction = client.begin();
  const headers = { transaction: transaction.id };
  client.publish({ destination: request.headers["reply-to"], body: "pong", headers });
  request.ack(headers);
  transaction.commit();
  assert.equal((await reply).body, "pong");
});

scenario("a receipt, and an error before the close", {}, async (client) => {
  client.publish({ destination: "/queue/q", headers: { receipt: "r" } });
  await new Promise((resolve) => client.watchForReceipt("r", resolve));
  client.subscribe("/amq/queue/none", assert.fail);
  const [error] = await Promise.all([event(client, "onStompError"), event(client, "onWebSocketClose")]);
  assert.equal(error.headers.message, "not_found");
});
