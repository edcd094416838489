"""serving.py create | recompute FOLDER DAY | total: the table in the Cassandra at $CASSANDRA, and the batch layer that corrects it."""
import os
import sys

try:
    from cassandra.cluster import Cluster, NoHostAvailable, Session
    from pyspark.sql import SparkSession
except ImportError as missing:
    sys.exit(f"{missing}. Run: pip install pyspark cassandra-driver")

TABLE = "weir_lambda.per_minute"


def connect() -> Session:
    address = os.environ.get("CASSANDRA", "127.0.0.1:9042")
    host, _, port = address.partition(":")
    try:
        session = Cluster([host], int(port or 9042), protocol_version=4).connect()
    except NoHostAvailable as cause:
        sys.exit(f"Cannot connect to Cassandra at {address}. Start it, or set CASSANDRA=HOST:PORT. {cause.errors}")
    session.default_timeout = 60
    return session


def create(cassandra: Session) -> None:
    cassandra.execute("CREATE KEYSPACE IF NOT EXISTS weir_lambda WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
    cassandra.execute(f"CREATE TABLE IF NOT EXISTS {TABLE} (dt text, hm text, page text, live bigint, exact bigint, PRIMARY KEY (dt, hm, page))")
    cassandra.execute(f"TRUNCATE {TABLE}")


def recompute(cassandra: Session, folder: str, day: str) -> None:
    os.environ.setdefault("SPARK_LOCAL_IP", "127.0.0.1")
    settings = {"spark.sql.session.timeZone": "UTC", "spark.ui.enabled": False, "spark.ui.showConsoleProgress": False}
    spark = SparkSession.builder.master("local[1]").config(map=settings).getOrCreate()
    requests = spark.read.parquet(f"{folder}/dt={day}").selectExpr("date_format(timestamp_millis(ts), 'HH:mm') AS hm", "page")
    insert = cassandra.prepare(f"INSERT INTO {TABLE} (dt, hm, page, exact) VALUES (?, ?, ?, ?)")
    for row in requests.groupBy("hm", "page").count().toLocalIterator():
        cassandra.execute(insert, (day, *row))


def total(cassandra: Session) -> int:
    return sum(live if exact is None else exact for live, exact in cassandra.execute(f"SELECT live, exact FROM {TABLE}"))


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["create"]:
            create(connect())
        case ["recompute", lake, date]:
            recompute(connect(), lake, date)
        case ["total"]:
            print(total(connect()))
        case _:
            sys.exit(__doc__)
