// The scenario of ../transactions_test.py with kafkajs.
const fs = require("fs");
const { setTimeout: sleep } = require("timers/promises");
const { Kafka, Partitioners, logLevel } = require("kafkajs");

const PARTITIONS = [0, 1, 2];

// WEIR_E2E_LOGIN holds librdkafka's settings as JSON (see ../secured_clients_test.py).
function login() {
  if (!process.env.WEIR_E2E_LOGIN) return {};
  const given = JSON.parse(process.env.WEIR_E2E_LOGIN);
  const file = (key) => given[key] && fs.readFileSync(given[key]);
  async function oauthBearerProvider() {
    const credentials = btoa(`${given["sasl.oauthbearer.client.id"]}:${given["sasl.oauthbearer.client.secret"]}`);
    const request = { method: "POST", body: "grant_type=client_credentials", headers: { Authorization: `Basic ${credentials}` } };
    const reply = await fetch(given["sasl.oauthbearer.token.endpoint.url"], request);
    return { value: (await reply.json()).access_token };
  }
  const mechanism = given["sasl.mechanism"];
  return {
    ssl: { ca: file("ssl.ca.location"), cert: file("ssl.certificate.location"), key: file("ssl.key.location") },
    sasl: mechanism && { mechanism, username: given["sasl.username"], password: given["sasl.password"], oauthBearerProvider },
    connectionTimeout: 30000,
    reauthenticationThreshold: 500,
  };
}

async function main(bootstrap, topic) {
  const kafka = new Kafka({ brokers: bootstrap.split(","), logLevel: logLevel.NOTHING, ...login() });
  const producer = kafka.producer({
    transactionalId: topic,
    idempotent: true,
    maxInFlightRequests: 1,
    createPartitioner: Partitioners.DefaultPartitioner,
  });
  await producer.connect();
  for (const [value, offset] of [["committed", "1"], ["aborted", "2"], ["last"]]) {
    if (value === "last") await sleep(1000 * (process.env.WEIR_E2E_PAUSE ?? 0)); // so that the login expires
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
