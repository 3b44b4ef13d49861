"""The table of results. A time is never judged alone, only as a ratio to a reference of the same run."""
import statistics
from collections import defaultdict
from typing import NamedTuple, Optional, Sequence

SECONDS_PER_UNIT = {"s": 1.0, "ms": 1e-3, "us": 1e-6}


class Floor(NamedTuple):
    """A duration that a row is divided by."""

    name: str
    seconds: float

    def times(self, count: int) -> "Floor":
        return Floor(f"{count:,} × {self.name}", count * self.seconds)


def samples() -> defaultdict[str, list[float]]:
    """Measured values by any key, usually the name of a side."""
    return defaultdict(list)


def summary(values: Sequence[float]) -> str:
    """The median, and the range if the values differ."""
    spread = f" ({min(values):.3g}–{max(values):.3g})" if min(values) < max(values) else ""
    return f"{statistics.median(values):.4g}{spread}"


class Table:
    def __init__(self, wanted: Sequence[str]) -> None:
        self.wanted = wanted
        self.missed = 0
        self.rows = 0

    def header(self) -> None:
        self.line("figure", "median (range)", "reference", "ratio", "goal", "verdict", "how")

    @staticmethod
    def line(name: str, median: str, reference: str, ratio: str, goal: str, verdict: str, how: str) -> None:
        print(f"{name:<56} {median:>22}  {reference:<34} {ratio:>13} {goal:>7}  {verdict:<7}  {how}", flush=True)

    def wants(self, *names: str) -> bool:
        """Whether a selected row may have one of these texts in its name."""
        return not self.wanted or any(word in name or name in word for word in self.wanted for name in names)

    def add(self, name: str, unit: str, values: Sequence[float], reference: str, ratio: str, judged: float,
            at_most: Optional[float], at_least: Optional[float], how: str) -> None:
        if self.wanted and not any(word in name for word in self.wanted):
            return
        goal = verdict = "-"
        if at_most is not None or at_least is not None:
            good = (at_most is None or judged <= at_most) and (at_least is None or judged >= at_least)
            goal = f"≤ {at_most:g}" if at_most is not None else f"≥ {at_least:g}"
            verdict = "ok" if good else "MISSED"
            self.missed += not good
        self.rows += 1
        self.line(f"{name} ({unit})", summary(values), reference, ratio, goal, verdict, how)

    def value(self, name: str, values: Sequence[float], unit: str, how: str, *, at_most: Optional[float] = None,
              at_least: Optional[float] = None, upstream: Sequence[float] = ()) -> None:
        """A figure that does not depend on the machine's speed: memory, a count or a ratio."""
        median = statistics.median(values)
        theirs = statistics.median(upstream) if upstream else 0
        reference = f"{summary(upstream)} upstream" if upstream else "-"
        ratio = f"{theirs / median:.1f} × less" if theirs > 0 and median > 0 else "-"
        self.add(name, unit, values, reference, ratio, median, at_most, at_least, how)

    def time(self, name: str, values: Sequence[float], unit: str, how: str, floor: Floor, *,
             at_most: Optional[float] = None, upstream: Sequence[float] = (), lead: Optional[float] = None) -> None:
        """A duration. With upstream's values it must be `lead` times shorter; without, `at_most` floors."""
        median = statistics.median(values)
        if upstream:
            theirs = statistics.median(upstream)
            self.add(name, unit, values, f"{summary(upstream)} upstream", f"{theirs / median:.1f} × faster",
                     theirs / median, None, lead, how)
        if not upstream or at_most is not None:
            base = floor.seconds / SECONDS_PER_UNIT[unit]
            self.add(name, unit, values, f"{base:.4g} {floor.name}", f"{median / base:.2f} ×", median / base,
                     at_most, None, how)
