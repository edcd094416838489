// The scenario of ../transactions_test.py with kafkajs.
const { Kafka, Partitioners, logLevel } = require("kafkajs");

const PARTITIONS = [0, 1, 2];

async function main(bootstrap, topic) {
  const kafka = new Kafka({ brokers: bootstrap.split(","), logLevel: logLevel.NOTHING });
  const producer = kafka.producer({
    transactionalId: topic,
    idempotent: true,
    maxInFlightRequests: 1,
    createPartitioner: Partitioners.DefaultPartitioner,
  });
  await producer.connect();
  for (const [value, offset] of [["committed", "1"], ["aborted", "2"], ["last"]]) {
    const transaction = await producer.transaction();
    await transaction.send({ topic, messages: PARTITIONS.map((partition) => ({ partition, value })) });
    if (offset) await transaction.sendOffsets({ consumerGroupId: topic, topics: [{ topic, partitions: [{ partition: 0, offset }] }] });
    await (value === "aborted" ? transaction.abort() : transaction.commit());
  }
  const consumer = kafka.consumer({ groupId: `${topic}-reader` });
  const unfinished = new Set(PARTITIONS);
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ partition, message }) => {
      console.log(`${partition} ${message.value}`);
      if (message.value.toString() === "last") unfinished.delete(partition);
      if (unfinished.size === 0) process.exit(0);
    },
  });
}

main(...process.argv.slice(2)).catch((error) => {
  console.error(error);
  process.exit(1);
});
