"""Sends the same requests to Apache Kafka and to Weir, and compares the responses field by field. Every difference must be
listed in differential/intended.py, and everything that is listed must still occur.

    differential_test.py [SCRIPT…]"""
import collections
import os
import re
import sys

from harness import HERE, Cluster, main, say
from real_kafka import RealKafka

sys.path.insert(0, os.path.join(HERE, "differential"))
from intended import INTENDED  # noqa: E402
from recorder import Recorder  # noqa: E402
from scripts import SCRIPTS  # noqa: E402

SETTINGS = {"group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1,
            "share.coordinator.state.topic.num.partitions": 1, "num.partitions": 1, "auto.create.topics.enable": "false"}


def record(broker, scripts):
    recorder = Recorder(broker.bootstrap)
    for kind in 0, 1:  # creates the coordinators' topics
        recorder.call("FindCoordinator", KeyType=kind, CoordinatorKeys=["k"])
    for script in scripts:
        recorder.script = script.__name__
        script(recorder)
    return recorder.facts


def differences(kafka, weir):
    """Yields (API, label, version, path) where the values differ, but nothing from inside an element that only one of them has."""
    for fact in {**kafka, **weir}:
        *place, path = fact
        parents = [(*place, path[:m.end()]) for m in re.finditer(r"\](?=\.)", path)]
        # A list with elements has no fact of its own.
        if kafka.get(fact, []) != weir.get(fact, []) and all(p in kafka and p in weir for p in parents):
            yield fact


def compare(kafka, weir, intended, complete=True):
    """`complete`: all scripts have run, so every intended difference must have occurred."""
    unexpected, used = collections.defaultdict(list), set()
    for fact in differences(kafka, weir):
        api, label, version, path = fact
        reasons = {pattern for pattern, _ in intended if re.search(pattern, f"{api} {label} v{version} {path}")}
        used |= reasons
        if not reasons:
            unexpected[f"{api} {label}", f"{path}: Kafka {kafka.get(fact, 'absent')!r}, Weir {weir.get(fact, 'absent')!r}"].append(version)
    for (place, what), versions in unexpected.items():
        print(f"{place} v{','.join(map(str, versions))} {what}")
    say(f"{len({fact[:3] for fact in kafka})} responses with {len(kafka)} fields compared")
    assert not unexpected, f"{len(unexpected)} differences"
    unused = [pattern for pattern, _ in intended if pattern not in used]
    assert not unused or not complete, f"no longer different: {unused}"


def differential_test():
    scripts = [s for s in SCRIPTS if s.__name__ in sys.argv[1:] or not sys.argv[1:]]
    with RealKafka(SETTINGS) as broker:
        kafka = record(broker, scripts)
    with Cluster(1, settings=SETTINGS) as broker:
        weir = record(broker, scripts)
    compare(kafka, weir, INTENDED, complete=not sys.argv[1:])


if __name__ == "__main__":
    main([differential_test])
