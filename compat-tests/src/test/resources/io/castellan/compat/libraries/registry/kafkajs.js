// KafkaJS's registry client. Usage: kafkajs.js LIBRARY URL RECORDS_FILE GENERATION
// Writes an order of each schema type, with one more field for each generation, and reads every record in the file.
const assert = require("node:assert/strict");
const fs = require("node:fs");

const [library, host, recordsFile] = process.argv.slice(2);
const generation = Number(process.argv[5]);
const { SchemaRegistry } = require(library);

const client = () => new SchemaRegistry({ host });

// Each returns the name of the reference, the customer's schema and the order's.
const schemas = {
  AVRO: (notes, textId) => [
    "shop.Customer",
    JSON.stringify({ type: "record", namespace: "shop", name: "Customer", fields: [{ name: "name", type: "string" }] }),
    JSON.stringify({
      type: "record",
      namespace: "shop",
      name: "Order",
      fields: [
        { name: "id", type: textId ? "string" : "int" },
        { name: "customer", type: "shop.Customer" },
        ...notes.map((name) => ({ name, type: "string", default: "" })),
      ],
    }),
  ],
  JSON: (notes, textId) => [
    "https://shop.invalid/customer",
    JSON.stringify({ $id: "https://shop.invalid/customer", type: "object", properties: { name: { type: "string" } } }),
    JSON.stringify({
      $id: "https://shop.invalid/order",
      type: "object",
      additionalProperties: false,
      properties: {
        id: { type: textId ? "string" : "integer" },
        customer: { $ref: "https://shop.invalid/customer" },
        ...Object.fromEntries(notes.map((name) => [name, { type: "string" }])),
      },
    }),
  ],
  PROTOBUF: (notes, textId) => [
    "customer.proto",
    'syntax = "proto3"; package shop; message Customer { string name = 1; }',
    `syntax = "proto3"; package shop; import "customer.proto";
     message Order { ${textId ? "string" : "int32"} id = 1; Customer customer = 2; ${notes.map((name, i) => `string ${name} = ${i + 3};`).join(" ")} }`,
  ],
};

async function register(type, notes, textId) {
  const [name, customer, schema] = schemas[type](notes, textId);
  const subject = "kafkajs-customer-" + type;
  await client().register({ type, schema: customer }, { subject });
  const references = [{ name, subject, version: 1 }];
  return (await client().register({ type, schema, references }, { subject: `kafkajs-${type}-value` })).id;
}

async function main() {
  const notes = Array.from({ length: generation }, (_, i) => `note${i + 1}`);
  const order = { id: generation, customer: { name: "Ada" }, ...Object.fromEntries(notes.map((name) => [name, "text"])) };
  for (const type of Object.keys(schemas)) {
    const id = await register(type, notes, false);
    assert.equal(await client().getLatestSchemaId(`kafkajs-${type}-value`), id);
    assert.equal(await client().getRegistryId(`kafkajs-${type}-value`, 1), await register(type, ["note1"], false));
    await assert.rejects(register(type, notes, true), { status: 409 });
    fs.appendFileSync(recordsFile, JSON.stringify({ order, data: (await client().encode(id, order)).toString("hex") }) + "\n");
  }

  const records = fs.readFileSync(recordsFile, "utf8").trim().split("\n").map((line) => JSON.parse(line));
  for (const record of records) {
    assert.deepEqual(JSON.parse(JSON.stringify(await client().decode(Buffer.from(record.data, "hex")))), record.order);
  }
  console.log(`read ${records.length} records`);
}

main();
