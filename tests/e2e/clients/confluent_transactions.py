"""The scenario of ../transactions_test.py with confluent-kafka."""
import sys

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Producer, TopicPartition

PARTITIONS = range(3)
bootstrap, topic = sys.argv[1:]
consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": topic, "isolation.level": "read_committed",
                     "enable.auto.commit": False})
producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": topic})
producer.init_transactions(60)
for value, offset in ("committed", 1), ("aborted", 2), ("last", None):
    producer.begin_transaction()
    for p in PARTITIONS:
        producer.produce(topic, value, partition=p)
    assert producer.flush(60) == 0  # An abort would discard the records that are still in the client.
    if offset:
        producer.send_offsets_to_transaction([TopicPartition(topic, 0, offset)], consumer.consumer_group_metadata(), 60)
    if value == "aborted":
        producer.abort_transaction(60)
    else:
        producer.commit_transaction(60)

consumer.assign([TopicPartition(topic, p, OFFSET_BEGINNING) for p in PARTITIONS])
unfinished = set(PARTITIONS)
while unfinished:
    message = consumer.poll()
    if message.error():
        raise KafkaException(message.error())
    print(message.partition(), message.value().decode())
    if message.value() == b"last":
        unfinished.remove(message.partition())
consumer.close()
