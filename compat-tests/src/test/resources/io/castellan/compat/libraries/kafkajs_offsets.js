// Prints the offsets of a topic's first records. Arguments: LIBRARY BOOTSTRAP TOPIC COUNT
const [library, bootstrap, topic, count] = process.argv.slice(2);
const { Kafka, logLevel } = require(library);

async function main() {
  const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING });
  // Each response has one batch.
  const consumer = kafka.consumer({ groupId: topic, maxBytesPerPartition: 1 });
  const offsets = [];
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ message }) => {
      if (offsets.push(message.offset) === Number(count)) {
        console.log(`offsets ${offsets.join(" ")}`);
        process.exit(0);
      }
    },
  });
}

main();
