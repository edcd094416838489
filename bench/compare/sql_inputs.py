"""Topics of JSON or Avro records for the benchmarks of jobs. One period of event time is generated, and then repeated with later times and new ids."""
import functools
import json
import random
import subprocess
import time
import urllib.request
from collections.abc import Iterable, Iterator
from typing import Any

import harness

PARTITIONS = 6
PERIOD_RECORDS = 600_000
FIRST_PERIOD = 17_000_000  # The times of requests begin with the number of their period.


def fill(cluster: Any, topic: str, partitions: list[Iterable[str]], end: str = "\n") -> None:
    """Creates a topic with the lines of each partition. A character stands for a byte."""
    harness.run([harness.WEIR, "topic", "create", topic, "--partitions", len(partitions), "-b", cluster.bootstrap])
    for number, lines in enumerate(partitions):
        with subprocess.Popen(["kcat", "-P", "-b", cluster.bootstrap, "-t", topic, "-p", str(number), "-X", "enable.idempotence=true",
                               "-X", "batch.num.messages=2000", "-X", "linger.ms=100", "-D", end], stdin=subprocess.PIPE, encoding="latin-1") as kcat:
            assert kcat.stdin
            kcat.stdin.writelines(lines)
        if kcat.returncode:
            raise RuntimeError(f"kcat could not fill {topic}")


def requests(partition: int, periods: int) -> Iterator[str]:
    """6,000 requests a second to 200 endpoints from 100,000 users, up to 4 s out of order. A period is 100 s."""
    pick = random.Random(partition).randrange
    period = "".join(f'{{"ts":@{max(0, i // 6 - pick(4000)):05},"service":"service-{pick(20)}","endpoint":"/api/items/{pick(10)}",'
                     f'"status":{200 if pick(50) else 500},"duration_ms":{1 + pick(1 + pick(2000))},"user_id":"u{pick(100_000)}"}}\n'
                     for i in range(partition, PERIOD_RECORDS, PARTITIONS))
    return (period.replace("@", str(FIRST_PERIOD + number)) for number in range(periods))


def fill_with_avro(cluster: Any, topic: str, periods: int) -> None:
    """The records of requests() as Flink's 'avro-confluent' writes them: every field is a union with null."""
    types = {"ts": "long", "service": "string", "endpoint": "string", "status": "int", "duration_ms": "long", "user_id": "string"}
    schema = {"type": "record", "name": "Request", "fields": [{"name": name, "type": ["null", kind]} for name, kind in types.items()]}
    url, body = f"{cluster.http(1)}/subjects/{topic}-value/versions", json.dumps({"schema": json.dumps(schema)}).encode()
    with urllib.request.urlopen(urllib.request.Request(url, body, {"Content-Type": "application/json"})) as response:
        prefix, end = json.load(response)["id"].to_bytes(5).decode("latin-1"), "<end>"

    @functools.lru_cache(1 << 16)
    def varint(n: int) -> str:
        return chr(n) if n < 128 else chr(n & 127 | 128) + varint(n >> 7)

    def field(value: int | str) -> str:
        return "\2" + (varint(2 * value) if isinstance(value, int) else varint(2 * len(value)) + value)

    def records(partition: int) -> Iterator[str]:
        rows = (json.loads(line).values() for line in next(requests(partition, 1)).splitlines())
        period = [(ts, "".join(map(field, rest)) + end) for ts, *rest in rows]
        for number in range(periods):
            yield "".join(prefix + field(ts + 100_000 * number) + rest for ts, rest in period)

    fill(cluster, topic, [records(partition) for partition in range(PARTITIONS)], end)


def nexmark(partition: int, periods: int) -> Iterator[str]:
    """10,000 events a second in Nexmark's proportions, without its padding: a person, 3 auctions and 46 bids in 50. A period is a minute."""
    pick = random.Random(partition).randrange

    def event(i: int) -> str:
        group, place = divmod(i, 50)
        at = f'"dateTime":"@:{max(0, i // 10 - pick(2000)) / 1000:06.3f}"'
        person, auction = f"#{max(0, group - pick(1000)):05}", f"#{max(0, 3 * group - pick(100)):05}"
        if place == 0:
            return f'0,"person":{{"id":#{group:05},"name":"person {group}","city":"city {pick(10)}","state":"{("OR", "CA", "WA", "AZ")[pick(4)]}",{at}'
        if place <= 3:
            return f'1,"auction":{{"id":#{3 * group + place:05},"itemName":"item {i}","seller":{person},"category":{10 + pick(5)},{at}'
        return f'2,"bid":{{"auction":{auction},"bidder":{person},"price":{pick(10**8)},"channel":"channel-{pick(100)}",{at}'

    period = "".join(f'{{"event_type":{event(i)}}}}}\n' for i in range(partition, PERIOD_RECORDS, PARTITIONS))
    for number in range(periods):
        yield period.replace("@", time.strftime("%Y-%m-%d %H:%M", time.gmtime(1_700_000_000 + 60 * number))).replace("#", str(number + 1))
