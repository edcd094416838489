"""An exactly-once chain (clients/chain.py) on three nodes, under random faults: nodes and clients are killed or paused, and the power of all nodes is cut.
A read_committed consumer must see each number exactly once and in order in all three topics, and nothing that was aborted: while the faults last,
and again from the beginning afterwards. Needs root and loop devices. CI does not run it.

    chain_test.py [--cpu-minutes 30] [--seed N]"""
import argparse
import collections
import itertools
import os
import random
import signal
import subprocess
import sys
import tempfile
import time

from clients.chain import GAVE_UP, INPUT, OUTPUTS, PARTITIONS, SESSION_SECONDS
from disk import disk_or_skip
from harness import HERE, Cluster, cpu_seconds, say, wait_for
from load import committed_reader, create_topic

TOPICS, STAGES = (INPUT, *OUTPUTS), ("source", "copier-1", "copier-2")


class Reader:
    """Reads all topics from the beginning, and checks each record."""

    def __init__(self, cluster):
        self.next = {(t, p): p for t in TOPICS for p in range(PARTITIONS)}
        self.counts, self.sums = collections.Counter(), collections.Counter()
        self.consumer = committed_reader(cluster.bootstrap, TOPICS, PARTITIONS,
                                         {"log_level": 0, "auto.offset.reset": "error", "reconnect.backoff.max.ms": 200})

    def read(self):
        for m in self.consumer.consume(10_000, 0.1):
            assert not m.error(), m.error()
            place = m.topic(), m.partition()
            expected = self.next[place]
            assert m.value() == b"%d" % expected, f"{place} has {m.value()} at offset {m.offset()}, expected {expected}"
            self.next[place] += PARTITIONS
            self.counts[m.topic()] += 1
            self.sums[m.topic()] += expected

    def is_balanced(self, at_least):
        """Whether every topic has the same numbers, 0, 1, 2, … without a gap."""
        n = self.counts[INPUT]
        return n >= at_least and all(self.counts[t] == n and self.sums[t] == n * (n - 1) // 2 for t in TOPICS)


class Chain:
    def __init__(self, cluster, disk, rng):
        self.cluster, self.disk, self.random = cluster, disk, rng
        self.reader, self.stages, self.cpu = Reader(cluster), dict.fromkeys(STAGES), {}
        self.commits = tempfile.TemporaryFile("a+")  # what the source prints

    def step(self):
        """Starts the stages that have ended, notes the CPU time of all processes, and reads."""
        for name, process in self.stages.items():
            if process is None or process.poll() is not None:
                assert process is None or process.returncode in (GAVE_UP, -signal.SIGKILL), f"{name} ended with exit {process.returncode}"
                self.stages[name] = subprocess.Popen([sys.executable, f"{HERE}/clients/chain.py", self.cluster.bootstrap, name], stdout=self.commits)
        for pid in [*self.cluster.known.values(), *(process.pid for process in self.stages.values())]:
            try:
                self.cpu[pid] = cpu_seconds(pid)
            except (FileNotFoundError, ProcessLookupError):
                pass  # killed
        self.reader.read()

    def run_for(self, low, high):
        end = time.monotonic() + self.random.uniform(low, high)
        while time.monotonic() < end:
            self.step()

    def advance(self):
        """Waits until each partition of each topic has grown."""
        before = dict(self.reader.next)
        wait_for("new records in all partitions", 120, lambda: self.step() or all(self.reader.next[p] > n for p, n in before.items()), 0)

    def stop(self, name):
        process = self.stages.pop(name)
        if process:
            process.kill()
            process.wait()

    def acknowledged(self):
        """The ranges of numbers whose commit the source has seen. If one had been lost, a later one would overlap it."""
        self.commits.seek(0)
        ranges = [range(*map(int, line.split())) for line in self.commits]
        for earlier, later in itertools.pairwise(ranges):
            assert later.start >= earlier.stop, f"the source has committed {later} after {earlier}"
        return ranges

    # ---- faults
    def kill_node(self):
        node = self.random.randint(1, 3)
        self.cluster.kill(node)
        self.run_for(0, 3)
        self.cluster.start(node)

    def pause_node(self):
        node = self.random.randint(1, 3)
        self.cluster.pause(node)
        self.run_for(1, 6)
        self.cluster.resume(node)

    def kill_client(self):
        self.stages[self.random.choice(STAGES)].kill()

    def pause_client(self):
        """Often for so long that it loses its partitions or its transaction."""
        process = self.stages[self.random.choice(STAGES)]
        process.send_signal(signal.SIGSTOP)
        self.run_for(1, 2 * SESSION_SECONDS)
        process.send_signal(signal.SIGCONT)

    def cut_power(self):
        self.disk.cut()
        self.cluster.kill_all()
        self.disk.unmount()
        self.disk.mount()
        self.cluster.start(1, 2, 3)


def shake(chain, cpu_minutes):
    weights = {Chain.kill_node: 6, Chain.pause_node: 2, Chain.kill_client: 3, Chain.pause_client: 1, Chain.cut_power: 2}
    done = collections.Counter()
    chain.advance()
    while (minutes := sum(chain.cpu.values()) / 60) < cpu_minutes:
        faults = chain.random.choices(list(weights), list(weights.values()), k=chain.random.choice((1, 1, 2)))
        for fault in faults:
            fault(chain)
            done[fault.__name__] += 1
        chain.advance()
        chain.run_for(1, 5)
        say(f"{minutes:.1f} of {cpu_minutes} CPU minutes, {chain.reader.counts[INPUT]:,} transfers, after", " and ".join(f.__name__ for f in faults))
    say(", ".join(f"{count} × {name}" for name, count in done.most_common()))


def main():
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("--cpu-minutes", type=float, default=30, help="how much CPU time the nodes and the stages use before the faults end")
    p.add_argument("--seed", type=int, default=random.randrange(10**6), help="chooses the faults")
    a = p.parse_args()
    say(f"seed {a.seed}")
    with disk_or_skip(12_000) as disk, Cluster(3, directory=disk.mount_point, settings={"group.initial.rebalance.delay.ms": 0}) as cluster:
        for topic in TOPICS:
            create_topic(cluster, topic, PARTITIONS)
        os.sync()  # the nodes' settings
        chain = Chain(cluster, disk, random.Random(a.seed))
        try:
            shake(chain, a.cpu_minutes)
            chain.stop("source")
            commits = chain.acknowledged()
            wait_for("equal sums", 120, lambda: chain.step() or chain.reader.is_balanced(commits[-1].stop), 0)
            chain.run_for(3 * SESSION_SECONDS, 3 * SESSION_SECONDS)  # a copier that had lost its offsets would write again
            again = Reader(cluster)
            wait_for("equal sums in a second reading", 600, lambda: again.read() or again.is_balanced(chain.reader.counts[INPUT]), 0)
            say(f"{again.counts[INPUT]:,} transfers in {len(commits):,} transactions of the source; each topic has each of them once")
        finally:
            for name in list(chain.stages):
                chain.stop(name)
    return 0


if __name__ == "__main__":
    sys.exit(main())
