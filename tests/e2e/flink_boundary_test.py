"""A real Flink runs the statements for each form of job that tests/processor/handover cuts, and writes the rows that the job had left."""
import json
import os

from confluent_kafka import Producer
from harness import WEIR, Cluster, main, run, say, wait_for
from load import committed_reader, create_topic
from real_flink import execute, open_session, real_flink

CUTTER = os.path.join(os.path.dirname(WEIR), "tests/weir_processor_tests")


def check(cluster, gateway, number, case):
    def own(text):
        return text.replace("'in-", f"'{number}.in-").replace("'out-", f"'{number}.out-").replace("nodes:9092", cluster.bootstrap)
    *setup, insert = map(own, case["statements"])
    say(insert)
    outputs = sorted({f"{number}.{row.split()[0]}" for row in case["rows"]})
    for topic in outputs:
        create_topic(cluster, topic, 1)
    producer = Producer({"bootstrap.servers": cluster.bootstrap})
    for topic in f"{number}.in-a", f"{number}.in-b":
        create_topic(cluster, topic, 3)
        for partition in range(3):
            for record in case[str(partition)]:
                producer.produce(topic, record, partition=partition)
    assert producer.flush(60) == 0
    session = open_session(gateway)
    for statement in setup + setup:
        execute(session, statement)
    if "WHERE window_end" not in insert and "HAVING" in insert and "ROLLUP" not in insert:
        assert "WindowTableFunction" not in execute(session, "EXPLAIN " + insert), "the filter keeps Flink from slicing its windows"
    job = execute(session, insert)
    consumer, rows = committed_reader(cluster.bootstrap, outputs, 1), {}

    def is_complete():
        for m in consumer.consume(1000, 0.3):
            rows[m.topic(), m.key() or m.offset()] = f"{m.topic().split('.')[1]} {m.value().decode()}"
        return sorted(rows.values()) == sorted(case["rows"])
    try:
        wait_for("Flink's rows", 120, is_complete)
    finally:
        execute(session, f"STOP JOB '{job}'")
        assert is_complete(), (len(rows), len(case["rows"]), set(rows.values()) ^ set(case["rows"]))
        consumer.close()


def cut_jobs(directory):
    run([CUTTER, "--gtest_filter=Handover.RowsBefore*"], env={**os.environ, "WEIR_HANDOVER_CASES": f"{directory}/cases", "WEIR_HANDOVER_SEEDS": "1"})
    with open(f"{directory}/cases") as lines:
        return [json.loads(line) for line in lines]


def forms_test():
    with Cluster(1) as cluster, real_flink(cluster.dir, slots=6) as (gateway, _):
        for number, case in enumerate(cut_jobs(cluster.dir)):
            check(cluster, gateway, number, case)


if __name__ == "__main__":
    main([forms_test])
