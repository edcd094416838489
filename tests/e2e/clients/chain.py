"""One stage of the chain of chain_test.py. It ends with GAVE_UP at the first error that faults may cause; the test starts it again.

    chain.py BOOTSTRAP source      writes 0, 1, 2, … to `transfers`, and prints the range of each transaction once it is committed
    chain.py BOOTSTRAP NAME        a member of the group that copies each transfer to both `debits` and `credits`

Number n always goes to partition n mod PARTITIONS. Some transactions write "aborted" instead of the numbers, and are aborted."""
import random
import sys

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

INPUT, OUTPUTS, PARTITIONS = "transfers", ("debits", "credits"), 6
SESSION_SECONDS, PATIENCE_SECONDS, RECORDS_MAX = 6, 20, 60
GAVE_UP = 3
# Exactly once is broken if a stage sees one of these.
FORBIDDEN = KafkaError.OUT_OF_ORDER_SEQUENCE_NUMBER, KafkaError.UNKNOWN_PRODUCER_ID, KafkaError.OFFSET_OUT_OF_RANGE


def retried(call, *args):
    while True:
        try:
            return call(*args, PATIENCE_SECONDS)
        except KafkaException as e:
            if not e.args[0].retriable():
                raise


class Stage:
    def __init__(self, bootstrap, name, group):
        common = {"bootstrap.servers": bootstrap, "log_level": 0, "reconnect.backoff.max.ms": 200}
        self.producer = Producer({**common, "transactional.id": name, "transaction.timeout.ms": 10_000, "linger.ms": 0})
        retried(self.producer.init_transactions)
        self.consumer = Consumer({**common, "group.id": group, "isolation.level": "read_committed", "enable.auto.commit": False,
                                  "auto.offset.reset": "earliest", "session.timeout.ms": SESSION_SECONDS * 1000, "heartbeat.interval.ms": 300})

    def write(self, topics, numbers, offsets):
        """Commits the numbers together with the offsets, now and then after an attempt that is aborted."""
        for commit in (False, True) if random.random() < 0.1 else (True,):
            self.producer.begin_transaction()
            for topic in topics:
                for n in numbers:
                    self.producer.produce(topic, str(n) if commit else "aborted", partition=n % PARTITIONS)
            retried(self.producer.send_offsets_to_transaction, offsets, self.consumer.consumer_group_metadata())
            self.producer.flush(PATIENCE_SECONDS)  # an abort would drop the records unsent
            retried(self.producer.commit_transaction if commit else self.producer.abort_transaction)


def source(stage):
    """Keeps its count as a group's offset, so that a successor continues from there."""
    count = max(0, stage.consumer.committed([TopicPartition(INPUT, 0)], PATIENCE_SECONDS)[0].offset)
    while True:
        numbers = range(count, count + random.randint(1, RECORDS_MAX))
        stage.write([INPUT], numbers, [TopicPartition(INPUT, 0, numbers.stop)])
        count = numbers.stop
        print(numbers.start, numbers.stop, flush=True)


def copy(stage):
    messages = []
    stage.consumer.subscribe([INPUT], on_revoke=lambda *_: messages.clear())
    while True:
        message = stage.consumer.poll(0 if messages else 1)
        if message is not None and not message.error():
            messages.append(message)
        if messages and (message is None or len(messages) == 10 * RECORDS_MAX):
            ends = {m.partition(): m.offset() + 1 for m in messages}
            stage.write(OUTPUTS, [int(m.value()) for m in messages], [TopicPartition(INPUT, p, end) for p, end in ends.items()])
            messages.clear()


if __name__ == "__main__":
    bootstrap, name = sys.argv[1:]
    try:
        source(Stage(bootstrap, name, "source")) if name == "source" else copy(Stage(bootstrap, name, "copiers"))
    except KafkaException as e:
        print(f"{name}: {e.args[0].name()}: {e.args[0].str()}", file=sys.stderr)
        sys.exit(1 if e.args[0].code() in FORBIDDEN else GAVE_UP)
