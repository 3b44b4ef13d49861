"""What one run shares, and the registry of its measurements."""
from pathlib import Path
from typing import Callable, NamedTuple, Optional

from .floors import Floors
from .process import TOP, output
from .table import Table

OURS = "ours"
UPSTREAM = "upstream"


class Side(NamedTuple):
    """A set of programs under test."""

    name: str
    bin: Path


class Bench:
    def __init__(self, build: Path, peer: Optional[Path], runs: int, table: Table, scratch: Path,
                 before: Optional[Path] = None) -> None:
        self.build = build
        self.runs = runs
        self.few_runs = min(runs, 3)  # for large systems
        self.table = table
        self.scratch = scratch
        self.floors = Floors(build)
        self.ours = Side(OURS, build / "bin")
        self.peer = None if peer is None else Side(UPSTREAM, peer)
        self.before = None if before is None else Side(OURS, before)
        self.sides = [self.ours] if self.peer is None else [self.ours, self.peer]

    def tool(self, name: str) -> Path:
        return self.build / "tests/bench" / name

    def certificates(self, key: str) -> Path:
        """A directory with a CA and all certificates, made once for each kind of key."""
        directory = self.scratch / f"certs-{key.replace(':', '-')}"
        if not directory.exists():
            output([TOP / "scripts/make-certificates", "--key", key, directory], {"BUILD_DIR": str(self.build)})
        return directory


Measurement = Callable[[Bench], None]
MEASUREMENTS: list[tuple[tuple[str, ...], Measurement]] = []


def measures(*names: str) -> Callable[[Measurement], Measurement]:
    """Registers a measurement. `names` are the names of its rows, or parts of them."""
    def register(measurement: Measurement) -> Measurement:
        MEASUREMENTS.append((names, measurement))
        return measurement

    return register
