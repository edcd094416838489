"""Measures how soon a new node without a limit on memory takes a record, and what it holds when it is idle."""
import time
from collections.abc import Sequence

import clusters
import harness
import nodes
import wire
from cases import Case
from meter import IdleShare
from plan import Measured, Plan, Run

IDLE_SECONDS = 3
TOPIC = "first"


def takes_a_record(node: nodes.Nodes) -> bool:
    node.check()
    try:
        with wire.Conn(node.address(1), timeout=60) as connection:
            wire.create_topic(connection, TOPIC)
            return not wire.produce(connection, TOPIC, 0, wire.batch([b"first"]))[0]
    except (OSError, wire.Closed):
        return False


def run(system: str) -> Run:
    with nodes.stopped(system, 1, limited=False) as node:
        node.format()
        idle = IdleShare()
        began = time.monotonic()
        node.launch(1)
        harness.wait_for("the first acknowledgement", 120, lambda: takes_a_record(node), 0.005)
        start_s = time.monotonic() - began
        time.sleep(IDLE_SECONDS)
        return {"start_s": start_s, "resident_mib": clusters.memory_mib(node), "errors": 0, **idle.read()}


def measure(cases: Sequence[Case], plan: Plan) -> Measured:
    for case in cases:
        yield case, plan.alternate(case, lambda system, _: run(system))
