"""The scenario of ../transactions_test.py with kafka-python. Debian's version 2.0 has no transactions."""
import sys

from kafka import KafkaConsumer, KafkaProducer, OffsetAndMetadata, TopicPartition

PARTITIONS = range(3)
bootstrap, topic = sys.argv[1].split(","), sys.argv[2]
producer = KafkaProducer(bootstrap_servers=bootstrap, transactional_id=topic)
producer.init_transactions()
for value, offset in (b"committed", 1), (b"aborted", 2), (b"last", None):
    producer.begin_transaction()
    for sent in [producer.send(topic, value, partition=p) for p in PARTITIONS]:
        sent.get(60)
    if offset:
        producer.send_offsets_to_transaction({TopicPartition(topic, 0): OffsetAndMetadata(offset, "", -1)}, topic)
    if value == b"aborted":
        producer.abort_transaction()
    else:
        producer.commit_transaction()
producer.close()

consumer = KafkaConsumer(bootstrap_servers=bootstrap, isolation_level="read_committed", auto_offset_reset="earliest")
consumer.assign([TopicPartition(topic, p) for p in PARTITIONS])
unfinished = set(PARTITIONS)
while unfinished:
    message = next(consumer)
    print(message.partition, message.value.decode())
    if message.value == b"last":
        unfinished.remove(message.partition)
consumer.close()
