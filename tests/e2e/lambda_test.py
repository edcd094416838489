"""examples/lambda, with real Spark and Cassandra."""
import collections
import os
import time

from harness import CACHE, ROOT, WEIR, Cluster, main, run, say
from real_cassandra import Cassandra


def counts(first, end):
    """Counts the requests with these numbers, as `views` in examples/cluster.sh writes them."""
    return collections.Counter((*time.strftime("%F %R", time.gmtime(1_700_000_000 + i // 10)).split(), f"/{i * i % 7}") for i in range(first, end))


def both_layers_meet_test():
    with Cassandra() as cassandra, Cluster(3) as cluster:
        variables = {"WEIR_BROKERS": cluster.bootstrap, "WEIR_BIN": WEIR, "CASSANDRA": cassandra.address, "PYTHON": f"{CACHE}/venv-parquet/bin/python"}
        say(run([f"{ROOT}/examples/lambda/run"], timeout=400, env=os.environ | variables).stdout)
        for column, expected in ("live", counts(58100, 70000)), ("exact", counts(58000, 64000)):
            rows = cassandra.ask(f"SELECT dt, hm, page, {column} FROM weir_lambda.per_minute")
            assert {row[:3]: row[3] for row in rows if row[3] is not None} == expected, column


if __name__ == "__main__":
    main([both_layers_meet_test])
