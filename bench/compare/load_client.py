"""Runs the stock client of bench/load against a cluster."""
import json
import os
import subprocess

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
LOAD = os.environ.get("WEIR_BENCH_LOAD", os.path.join(ROOT, "build/release/bench_load"))


def load(cluster, mode, topic, *more):
    """Returns the figures that bench_load prints. Raises RuntimeError if it fails, or if a record does."""
    command = [LOAD, mode, "--brokers", cluster.bootstrap, "--topic", topic, *map(str, more)]
    if hasattr(cluster, "ca"):
        command += ["--ca", cluster.ca.pem]
    r = subprocess.run(command, capture_output=True, text=True, timeout=300)
    if r.returncode:
        raise RuntimeError(f"{' '.join(command)}: exit {r.returncode}\n{r.stdout[-500:]}{r.stderr[-2000:]}")
    return json.loads(r.stdout.splitlines()[-1])
