// The scenario of ../transactions_test.py with @platformatic/kafka.
const { Consumer, Producer, stringDeserializers, stringSerializers } = require("@platformatic/kafka");

const PARTITIONS = [0, 1, 2];

async function main(bootstrap, topic) {
  const options = { clientId: topic, bootstrapBrokers: bootstrap.split(",") };
  const producer = new Producer({ ...options, transactionalId: topic, idempotent: true, serializers: stringSerializers });
  // This client sends offsets only as those of consumed messages. Here, nothing has been consumed yet.
  const group = new Consumer({ ...options, groupId: topic });
  const metadata = { consumer: { groupId: topic, generationId: -1, memberId: "", coordinatorId: await group.findGroupCoordinator() } };
  for (const [value, offset] of [["committed", 1n], ["aborted", 2n], ["last"]]) {
    const transaction = await producer.beginTransaction();
    await transaction.send({ messages: PARTITIONS.map((partition) => ({ topic, partition, value })) });
    if (offset) {
      await transaction.addConsumer(group);
      await transaction.addOffset({ topic, partition: 0, offset: offset - 1n, metadata });
    }
    await (value === "aborted" ? transaction.abort() : transaction.commit());
  }
  const consumer = new Consumer({ ...options, groupId: `${topic}-reader`, deserializers: stringDeserializers });
  const unfinished = new Set(PARTITIONS);
  for await (const { partition, value } of await consumer.consume({ topics: [topic], mode: "earliest", maxWaitTime: 500 })) {
    console.log(`${partition} ${value}`);
    if (value === "last") unfinished.delete(partition);
    if (unfinished.size === 0) process.exit(0);
  }
}

main(...process.argv.slice(2)).catch((error) => {
  console.error(error);
  process.exit(1);
});
