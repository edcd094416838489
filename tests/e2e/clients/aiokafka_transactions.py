"""The scenario of ../transactions_test.py with aiokafka."""
import asyncio
import sys

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition

PARTITIONS = range(3)


async def main(bootstrap, topic):
    async with AIOKafkaProducer(bootstrap_servers=bootstrap, transactional_id=topic) as producer:
        for value, offset in (b"committed", 1), (b"aborted", 2), (b"last", None):
            await producer.begin_transaction()
            for p in PARTITIONS:
                await producer.send_and_wait(topic, value, partition=p)
            if offset:
                await producer.send_offsets_to_transaction({TopicPartition(topic, 0): offset}, topic)
            await (producer.abort_transaction() if value == b"aborted" else producer.commit_transaction())
    unfinished = set(PARTITIONS)
    async with AIOKafkaConsumer(topic, bootstrap_servers=bootstrap, group_id=topic + "-reader", isolation_level="read_committed",
                                auto_offset_reset="earliest") as consumer:
        while unfinished:
            message = await consumer.getone()
            print(message.partition, message.value.decode())
            if message.value == b"last":
                unfinished.remove(message.partition)


asyncio.run(main(*sys.argv[1:]))
