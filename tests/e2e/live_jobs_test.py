#!/usr/bin/python3
"""Jobs on uneven input: each remedy that the diagnosis names brings rows, and a job is started and changed in one step.

    live_jobs_test.py [-k PART]"""
import json
import re
import time

from confluent_kafka import Producer
from harness import Cluster, main, wait_for
from load import create_topic, read_all
from sql_steps import job, submit, table, weir

HOUR_AGO = (int(time.time()) // 60 - 60) * 60_000
IDLE = {"scan.watermark.idle-timeout": "1 s"}


def events(name, delay_seconds=1, options=None):
    columns = f"k STRING, v BIGINT, ts BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et - INTERVAL '{delay_seconds}' SECOND"
    return table(name, columns, "json", options)


def windows(name, aggregates=("COUNT(*)",), options=None):
    columns = ", ".join(f"a{place} BIGINT" for place in range(len(aggregates)))
    return (events(name, options=options) + table(f"{name}_out", columns, "json") +
            f"INSERT INTO {name}_out SELECT {', '.join(aggregates)} FROM TABLE(TUMBLE(TABLE {name}, DESCRIPTOR(et), INTERVAL '1' MINUTE)) "
            "GROUP BY window_start, window_end;")


def producer_with(**settings):
    return Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "log_level": 2, **settings})


def send(topic, partition, *seconds, v=1, by=None):
    by = producer if by is None else by
    for second in seconds:
        by.produce(topic, json.dumps({"k": "a", "v": v, "ts": HOUR_AGO + int(second * 1000)}), partition=partition)
    assert by.flush(60) == 0


def rows(topic):
    return [list(json.loads(line).values()) for line in weir(cluster, "consume", topic, "--exit").stdout.splitlines()]


def expect(topic, expected):
    wait_for(f"the rows of {topic}", 60, lambda: len(rows(topic)) >= len(expected), 0.2)
    assert sorted(rows(topic), key=str) == sorted(expected, key=str), rows(topic)


def problems(name):
    found = json.loads(weir(cluster, "health", "--json", check=False).stdout)["problems"]
    return {problem["kind"]: problem for problem in found if f"ob {name} " in problem["message"]}


def told(name, kind, step=lambda: None):
    return wait_for(f"{kind} of {name}", 60, lambda: step() or problems(name).get(kind), 0.3)


def replace(name, script, *more, **options):
    return weir(cluster, "sql", "--name", name, "--replace", "-e", script, *more, **options)


def test_a_silent_partition_gets_an_idle_timeout():
    create_topic(cluster, "silent", 2)
    submit(cluster, "silent", windows("silent"))
    send("silent", 1, 0)
    send("silent", 0, 0, 70, 200)
    problem = told("silent", "job_held_by_partition")
    assert problem["severity"] == "warning" and "silent-1" in problem["message"] and "idle-timeout" in problem["message"], problem
    assert "silent-1" in weir(cluster, "job", "show", "silent").stdout
    assert rows("silent_out") == []
    replace("silent", windows("silent", options=IDLE))
    expect("silent_out", [[2], [1]])
    wait_for("the end of the problem", 20, lambda: not problems("silent"))


def test_a_transaction_is_committed_or_aborted():
    for name, expected in ("commits", [[3], [1]]), ("aborts", [[1], [1]]):
        create_topic(cluster, name, 2)
        transactor = producer_with(**{"transactional.id": name})
        transactor.init_transactions(60)
        transactor.begin_transaction()
        send(name, 1, 1, 2, by=transactor)
        send(name, 0, 0, 70, 200)
        submit(cluster, name, windows(name, options=IDLE))
        wait_for("the cause", 60, lambda name=name: re.search(f"Flow +Open transaction .* {name}-1", weir(cluster, "job", "show", name).stdout), 0.3)
        assert rows(f"{name}_out") == []
        (transactor.commit_transaction if name == "commits" else transactor.abort_transaction)(60)
        expect(f"{name}_out", expected)


def test_a_sender_of_old_times_is_corrected():
    create_topic(cluster, "old", 2)
    submit(cluster, "old", windows("old", options={"scan.watermark.idle-timeout": "1 h"}))
    send("old", 0, 0, 200)
    problem = told("old", "job_held_by_old_times", lambda: send("old", 1, -600, v=0))
    assert "old-1" in problem["message"], problem
    send("old", 1, 200)
    wait_for("the rows", 60, lambda: [1] in rows("old_out"), 0.2)


def test_late_versions_get_more_delay():
    def join(delay_seconds):
        return (events("orders") + events("rates", delay_seconds) + table("priced", "ts BIGINT, rate BIGINT", "json") +
                "CREATE VIEW versions AS SELECT k, v, et FROM rates QUALIFY ROW_NUMBER() OVER (PARTITION BY k ORDER BY et DESC) = 1;"
                f"INSERT INTO priced SELECT (o.ts - {HOUR_AGO}) / 1000, r.v FROM orders o JOIN versions FOR SYSTEM_TIME AS OF o.et AS r ON o.k = r.k;")
    for topic in "orders", "rates":
        create_topic(cluster, topic, 1)
    send("rates", 0, 0, v=10)
    submit(cluster, "join", join(1))
    send("orders", 0, 10, 20)
    expect("priced", [[10, 10]])
    assert not problems("join")
    send("rates", 0, 5, v=11)
    assert "1 version from rates" in told("join", "job_late_versions")["message"]

    replace("join", join(15))
    send("rates", 0, 6, v=12)
    send("orders", 0, 30, 40)
    time.sleep(2)  # for which the join would not have waited
    send("rates", 0, 25, v=13)
    expect("priced", [[10, 10], [20, 12], [30, 13]])


def test_the_last_window_of_a_quiet_job_closes_with_max_wait():
    create_topic(cluster, "quiet", 1)
    send("quiet", 0, 0, 58)
    submit(cluster, "quiet", windows("quiet"))
    replace("quiet", windows("quiet", options={"scan.watermark.max-wait": "1 s"}))
    expect("quiet_out", [[2]])


def test_a_start_fails_at_a_record_that_exists():
    create_topic(cluster, "broken", 1)
    weir(cluster, "produce", "broken", input="no JSON\n")
    failed = weir(cluster, "sql", "--name", "broken", "-e", windows("broken"), check=False)
    assert failed.returncode != 0 and "broken/0/0" in failed.stdout, failed.stdout
    send("broken", 0, 0, 70)
    replace("broken", windows("broken", options={"value.json.ignore-parse-errors": "true"}))
    expect("broken_out", [[1]])


def test_a_script_that_fails_at_once_is_taken_back():
    def copy(value):
        return events("plain") + table("plain_out", "v BIGINT", "json") + f"INSERT INTO plain_out SELECT {value} FROM plain;"
    create_topic(cluster, "plain", 1)
    send("plain", 0, 0, v=1)
    submit(cluster, "plain", copy("v"))
    replace("plain", copy("v / (v - v)"))
    send("plain", 0, 1, v=2)
    wait_for("the failure", 60, lambda: job(cluster, "plain")["state"] == "failed")
    failed = replace("plain", copy("v / (2 - v)"), check=False)
    assert failed.returncode != 0 and "It keeps its state" in failed.stdout, failed.stdout
    replace("plain", copy("v"))
    expect("plain_out", [[1], [2]])


def test_a_new_output_keeps_the_order_of_each_partition():
    create_topic(cluster, "spread", 3)
    for partition in range(3):
        send("spread", partition, *range(2000))
    submit(cluster, "copy", events("spread") + table("copies", "k STRING, v BIGINT, ts BIGINT", "json") + "INSERT INTO copies SELECT k, v, ts FROM spread;")
    wait_for("the copies", 60, lambda: len(rows("copies")) == 6000, 0.2)
    for records in read_all(cluster, "copies", 3):
        assert [json.loads(value)["ts"] for _, value in records] == [HOUR_AGO + 1000 * second for second in range(2000)]


def test_aggregates_come_and_go_across_a_kill():
    create_topic(cluster, "sales", 1)
    submit(cluster, "sales", windows("sales", ("COUNT(*)", "SUM(v)")))
    send("sales", 0, 0, 62, v=5)
    expect("sales_out", [[1, 5]])

    changed = windows("sales", ("MAX(v)", "COUNT(*)"))
    preview = replace("sales", changed, "--check").stdout
    assert "MAX" in preview and "is NULL in the windows that are open" in preview and "SUM is removed" in preview, preview
    refused = replace("sales", changed.replace("'1' MINUTE", "'2' MINUTE"), check=False)
    assert refused.returncode != 0 and "has another definition" in refused.stdout, refused.stdout
    assert "SUM(v)" in job(cluster, "sales")["sql"]

    replace("sales", changed)
    host = job(cluster, "sales")["node"]
    cluster.kill(host)
    send("sales", 0, 63, 130, 190, v=7)
    cluster.start(host)
    expect("sales_out", [[1, 5], [None, 2], [7, 1]])


if __name__ == "__main__":
    with Cluster(3) as cluster:
        producer = producer_with()
        main([test_a_silent_partition_gets_an_idle_timeout, test_a_transaction_is_committed_or_aborted, test_a_sender_of_old_times_is_corrected,
              test_late_versions_get_more_delay, test_the_last_window_of_a_quiet_job_closes_with_max_wait, test_a_start_fails_at_a_record_that_exists,
              test_a_script_that_fails_at_once_is_taken_back, test_a_new_output_keeps_the_order_of_each_partition, test_aggregates_come_and_go_across_a_kill])
