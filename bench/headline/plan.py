"""How long and how often the cases run, and the order in which the systems take turns."""
from collections.abc import Callable, Generator
from dataclasses import dataclass
from typing import Any

import harness
from cases import FLINK, KAFKA, PAIRS, SECONDS, SYNCING_KAFKA, WEIR, Case

Run = dict[str, Any]
Runs = dict[str, list[Run]]  # The key is the system.
Measured = Generator[tuple[Case, Runs], None, None]
ALL_SYSTEMS = (WEIR, KAFKA, SYNCING_KAFKA, FLINK)


@dataclass(frozen=True)
class Plan:
    """The defaults are the method of the published figures."""
    seconds: float = SECONDS
    pairs: int = PAIRS
    warm: float = 1  # This multiplies the time of every warm-up.
    data: float = 1  # This multiplies the sizes of segments, backlogs and the job's input.
    systems: tuple[str, ...] = ALL_SYSTEMS

    @property
    def is_standard(self) -> bool:
        return self == Plan()

    def systems_of(self, case: Case) -> list[str]:
        return [system for system in case.systems if system in self.systems]

    def alternate(self, case: Case, run: Callable[[str, int], Run]) -> Runs:
        """Calls `run` with each system and the number of the pair. Every second pair has the reverse order."""
        systems = self.systems_of(case)
        runs: Runs = {system: [] for system in systems}
        for pair in range(1, self.pairs + 1):
            for system in systems if pair % 2 else reversed(systems):
                figures = {key: rounded(value) for key, value in run(system, pair).items()}
                runs[system].append(figures)
                harness.say(f"{case.name}, pair {pair}, {system}:", ", ".join(f"{key} {value}" for key, value in figures.items()))
        return runs


def rounded(value: Any) -> Any:
    return float(f"{value:.4g}") if isinstance(value, float) else value
