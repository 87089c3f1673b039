// Scenarios for MQTT.js. Arguments: the library, the user, the highest QoS, the CA's file, and the URLs.
const assert = require("node:assert/strict");
const { on, once } = require("node:events");
const { readFileSync } = require("node:fs");

const [library, username, highestQos, caFile, ...urls] = process.argv.slice(2);
const mqtt = require(library);
const qos = Number(highestQos);

async function scenario(url, protocolVersion, name) {
  const login = { username, password: "guest", ca: readFileSync(caFile), protocolVersion, reconnectPeriod: 0 };
  await assert.rejects(mqtt.connectAsync(url, { ...login, password: "wrong" }), { code: protocolVersion === 5 ? 134 : 4 });

  const session = { ...login, clientId: name, clean: false, properties: { sessionExpiryInterval: 60 } };
  const first = await mqtt.connectAsync(url, session);
  assert.equal((await first.subscribeAsync(`${name}/+`, { qos }))[0].qos, qos);
  await first.endAsync();

  const device = await mqtt.connectAsync(url, { ...login, will: { topic: `${name}/will`, payload: "gone", qos } });
  const large = Buffer.alloc(200_000, "abc");
  await device.publishAsync(`${name}/data`, large, { qos, properties: { userProperties: { k: ["1", "2"] } } });

  const second = mqtt.connect(url, session);
  const messages = on(second, "message");
  assert.equal((await once(second, "connect"))[0].sessionPresent, true);
  const [topic, payload, packet] = (await messages.next()).value;
  assert.deepEqual([topic, payload.equals(large), packet.qos], [`${name}/data`, true, qos]);
  assert.deepEqual(packet.properties?.userProperties.k, protocolVersion === 5 ? ["1", "2"] : undefined);

  device.stream.destroy();
  assert.equal((await messages.next()).value[1].toString(), "gone");
  await second.endAsync();
}

setTimeout(() => assert.fail("timed out"), 60_000);
Promise.all(urls.flatMap((url, i) => [4, 5].map((version) => scenario(url, version, `js${i}${version}`)))).then(() => process.exit(0));
