"""Metrics and the sample behind a query leave out open and aborted transactions, on the partition's leader and on other nodes."""
import json

from confluent_kafka import Producer
from harness import WEIR, Cluster, get, main, run, wait_for
from load import create_topic


def services_read_only_committed_records():
    with Cluster(2, settings={"transaction.state.log.num.partitions": 1}) as cluster:
        create_topic(cluster, "metrics", 1, 1)
        producer = Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "sender"})
        producer.init_transactions(60)

        def send(outcome):
            producer.begin_transaction()
            producer.produce("metrics", json.dumps({"name": "sent", "labels": {"outcome": outcome}, "value": 1, f"only_{outcome}": 1}))
            producer.flush(60)

        def outcomes(node):
            try:
                return sorted(series["metric"]["outcome"] for series in json.loads(get(cluster, node, "/api/v1/query?query=sent"))["data"]["result"])
            except OSError:
                return None
        send("aborted")
        producer.abort_transaction(60)
        send("committed")
        producer.commit_transaction(60)
        send("open")
        for node in (1, 2):
            assert wait_for("the series", 60, lambda node=node: outcomes(node)) == ["committed"]
            rows = run([WEIR, "sql", "-b", cluster.address(node), "SELECT * FROM metrics LIMIT 1"]).stdout
            assert "only_committed" in rows and "only_aborted" not in rows and "only_open" not in rows, rows
        producer.commit_transaction(60)
        wait_for("the last series", 60, lambda: outcomes(1) == outcomes(2) == ["committed", "open"])


if __name__ == "__main__":
    main([services_read_only_committed_records])
