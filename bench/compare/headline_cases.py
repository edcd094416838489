"""The cases whose figures head the README. They are fixed here before a run, and all of them are shown, won or lost."""
from pathlib import Path
from typing import NamedTuple

RESULT = Path(__file__).resolve().parents[1] / "headline.json"
PAIRS = 5


class Figure(NamedTuple):
    key: str  # in the lines that the part's script writes to --out
    unit: str
    more_is_better: bool = False


class Case(NamedTuple):
    name: str  # as the part's script calls it
    title: str
    figures: tuple[Figure, ...]  # the README shows the first


class Part(NamedTuple):
    title: str
    peer: str
    command: str  # a script of this folder
    cases: tuple[Case, ...]


RATE = (Figure("mb_s", "MB/s", True), Figure("cpu_s_per_gb", "CPU s/GB"), Figure("rss_mib", "MiB resident"))
LATENCY = (Figure("p99_ms", "ms, p99"), Figure("p50_ms", "ms, p50"))
BESIDE = (Figure("small_p99_ms", "ms, p99"),)
VOLUME = (Figure("mb_s", "MB/s", True), Figure("written_per_byte", "bytes written per byte"), Figure("operations_per_mb", "operations per MB"))
READERS = (Figure("mb_s", "MB/s", True), Figure("read_per_byte", "bytes read per byte"))
JOB = (Figure("CPU s per million records", "CPU s per million records"), Figure("million records/s", "million records/s", True),
       Figure("peak MiB", "MiB at most"))

PARTS = (
    Part("Three nodes", "Kafka", "kafka --nodes 3 --seconds 3 --warm 420", (
        Case("produce-1k-6", "produce 1 KiB records to 6 partitions", RATE),
        Case("produce-1k-100", "produce 1 KiB records to 100 partitions", RATE),
        Case("produce-100b-6", "produce 100-byte records to 6 partitions", RATE),
        Case("consume-1k-6", "consume 1 KiB records", RATE),
        Case("e2e-1k-1000", "from producer to consumer, 1,000 records/s", LATENCY),
        Case("after-bulk", "the same, just after a bulk load", LATENCY),
        Case("after-deletion", "the same, while that load is deleted", LATENCY),
        Case("e2e-1k-10000", "from producer to consumer, 10,000 records/s", LATENCY))),
    Part("Three nodes on volumes of 25 MB/s", "Kafka", "volume --seconds 10 --backlog-mb 200", (
        Case("produce-6", "one producer, 6 partitions", VOLUME),
        Case("produce-300", "one producer, 300 partitions", VOLUME),
        Case("fan-out", "five consumers read a backlog", READERS),
        Case("overload", "overload: 30 producers, 96 partitions", VOLUME))),
    Part("One node", "Kafka", "kafka --nodes 1 --seconds 3 --warm 240", (
        Case("produce-1k-6", "produce 1 KiB records to 6 partitions", RATE),
        Case("consume-1k-6", "consume 1 KiB records", RATE),
        Case("gzip", "produce gzip batches", RATE),
        Case("gzip", "a small producer beside them", BESIDE),
        Case("zstd", "produce zstd batches", RATE),
        Case("zstd", "a small producer beside them", BESIDE))),
    Part("A windowed job", "Flink", "flink --only m-tumble --records 24000000 --warm 35", (
        Case("m-tumble", "tumbling windows over JSON, one worker", JOB),)),
)
