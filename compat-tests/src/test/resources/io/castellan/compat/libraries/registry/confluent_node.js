// Confluent's JavaScript serializers. Usage: confluent_node.js LIBRARY URLS RECORDS_FILE GENERATION
// Writes an order of each schema type, with one more field for each generation, and reads every record in the file.
const assert = require("node:assert/strict");
const fs = require("node:fs");
const { createRequire } = require("node:module");

const [library, urls, recordsFile] = process.argv.slice(2);
const generation = Number(process.argv[5]);
const serdes = require(library);
const requireBeside = createRequire(library + "/");
const { create, createFileRegistry, fromJson } = requireBeside("@bufbuild/protobuf");
const { FileDescriptorSetSchema, FieldDescriptorProto_Type: Type } = requireBeside("@bufbuild/protobuf/wkt");
const { VALUE } = serdes.SerdeType;

// Each request retries a dead node before it tries the next, by default for several seconds.
const client = () => new serdes.SchemaRegistryClient({ baseURLs: urls.split(","), retriesWaitMs: 1 });

async function reference(name, subject, schemaType, schema) {
  const info = { schemaType, schema: JSON.stringify(schema) };
  await client().register(subject, info);
  return [{ name, subject, version: await client().getVersion(subject, info) }];
}

async function withLatest(Serializer, topic, order, info) {
  await client().register(topic + "-value", info);
  return new Serializer(client(), VALUE, { useLatestVersion: true }).serialize(topic, order);
}

const serializers = {
  async avro(topic, order, notes) {
    const customer = { type: "record", name: "shop.Customer", fields: [{ name: "name", type: "string" }] };
    const fields = [
      { name: "id", type: typeof order.id === "string" ? "string" : "int" },
      { name: "customer", type: "shop.Customer" },
      ...notes.map((name) => ({ name, type: "string", default: "" })),
    ];
    return withLatest(serdes.AvroSerializer, topic, order, {
      schemaType: "AVRO",
      schema: JSON.stringify({ type: "record", name: "shop.Order", fields }),
      references: await reference("shop.Customer", "customer-avro", "AVRO", customer),
    });
  },

  async json(topic, order, notes) {
    const customer = { type: "object", properties: { name: { type: "string" } } };
    const properties = { id: { type: typeof order.id }, customer: { $ref: "customer.json" } };
    notes.forEach((name) => (properties[name] = { type: "string" }));
    return withLatest(serdes.JsonSerializer, topic, order, {
      schemaType: "JSON",
      schema: JSON.stringify({ type: "object", properties, additionalProperties: false }),
      references: await reference("customer.json", "customer-json", "JSON", customer),
    });
  },

  // The serializer registers the descriptor, and each file that it imports.
  async protobuf(topic, order, notes) {
    const file = (name, message, fields, dependency) => ({
      name,
      package: "shop",
      syntax: "proto3",
      dependency,
      messageType: [{ name: message, field: fields.map((field, i) => ({ number: i + 1, label: 1, jsonName: field.name, ...field })) }],
    });
    const fields = [
      { name: "id", type: typeof order.id === "string" ? Type.STRING : Type.INT32 },
      { name: "customer", type: Type.MESSAGE, typeName: ".shop.Customer" },
      { name: "placed", type: Type.BYTES },
      ...notes.map((name) => ({ name, type: Type.STRING })),
    ];
    const files = [
      file("shop/customer.proto", "Customer", [{ name: "name", type: Type.STRING }], []),
      file("shop/order.proto", "Order", fields, ["shop/customer.proto"]),
    ];
    const message = createFileRegistry(create(FileDescriptorSetSchema, { file: files })).getMessage("shop.Order");
    const serializer = new serdes.ProtobufSerializer(client(), VALUE, { autoRegisterSchemas: true });
    serializer.registry.add(message);
    return serializer.serialize(topic, fromJson(message, order));
  },
};

const deserializers = { avro: serdes.AvroDeserializer, json: serdes.JsonDeserializer, protobuf: serdes.ProtobufDeserializer };

async function main() {
  const notes = Array.from({ length: generation }, (_, i) => `note${i + 1}`);
  const order = { id: generation, customer: { name: "Ada" }, ...Object.fromEntries(notes.map((name) => [name, "text"])) };
  for (const [kind, serialize] of Object.entries(serializers)) {
    const topic = "node-" + kind;
    const data = await serialize(topic, order, notes);
    fs.appendFileSync(recordsFile, JSON.stringify({ kind, topic, order, data: data.toString("hex") }) + "\n");
    assert.deepEqual(await serialize(topic, order, notes), data);
    await assert.rejects(serialize(topic, { ...order, id: "x" }, notes), { status: 409 });
    assert.equal((await client().getAllVersions(topic + "-value")).length, generation);
  }

  const records = fs.readFileSync(recordsFile, "utf8").trim().split("\n").map((line) => JSON.parse(line));
  for (const record of records) {
    const read = await new deserializers[record.kind](client(), VALUE, {}).deserialize(record.topic, Buffer.from(record.data, "hex"));
    assert.deepEqual(JSON.parse(JSON.stringify(read, (key, value) => (["$typeName", "placed"].includes(key) ? undefined : value))), record.order);
  }
  console.log(`read ${records.length} records`);
}

main();
