"""A SQL script that runs in a JVM of Apache Flink (bench/flink)."""
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

import clusters
import harness

SOURCES = clusters.ROOT / "bench/flink"
# The throughput collector. Its compiler threads must not end, or their CPU time could not be told apart.
JVM = ["-XX:+UseParallelGC", "-XX:-UseDynamicNumberOfCompilerThreads",
       *(f"--add-opens=java.base/java.{package}=ALL-UNNAMED" for package in ("lang", "net", "nio", "time", "util", "util.concurrent"))]
SETTINGS = {"pipeline.object-reuse": "true", "table.local-time-zone": "UTC", "restart-strategy.type": "none",
            **dict.fromkeys(("rest.bind-address", "jobmanager.bind-host", "taskmanager.bind-host"), "127.0.0.1")}


class FlinkJob:
    """Keeps its files and checkpoints in `directory`. The words of `launcher` come before the command of the JVM."""

    def __init__(self, script: str, directory: str, settings: Mapping[str, object] | None = None,
                 heap: str = "3g", launcher: Sequence[str] = ()) -> None:
        classes = f"{directory}:{SOURCES}:{harness.CACHE}/flink-sql-jars/*"
        if not Path(directory, "RunScript.class").exists():
            clusters.install("flink")
            harness.run(["javac", "-proc:none", "-cp", classes, "-d", directory, SOURCES / "RunScript.java"])
        chosen = {**SETTINGS, "execution.checkpointing.dir": f"file://{directory}/checkpoints", **(settings or {})}
        file, self.log = Path(directory, "flink.sql"), Path(directory, "flink.log")
        file.write_text("".join(f"SET '{key}' = '{value}';\n" for key, value in chosen.items()) + script)
        command = [*launcher, "java", f"-Xmx{heap}", *JVM, f"-Djava.io.tmpdir={directory}", "-cp", classes, "RunScript", str(file)]
        with self.log.open("w") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, bufsize=0)
        self.pid = self.process.pid

    def records(self) -> int:
        """How many it has read. Raises RuntimeError if it has ended."""
        assert self.process.stdin and self.process.stdout
        try:
            self.process.stdin.write(b"\n")
            return int(self.process.stdout.readline())
        except (BrokenPipeError, ValueError):
            causes = [line for line in self.log.read_text().splitlines() if not line.startswith(("\t", "SLF4J"))]
            raise RuntimeError("\n".join(["Flink has ended", *causes])) from None

    def cpu_seconds(self) -> float:
        """Without the JIT compiler."""
        return float(harness.cpu_seconds(self.pid) - clusters.compiler_seconds(self.pid))

    def close(self) -> None:
        self.process.kill()
        self.process.wait()
