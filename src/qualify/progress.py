"""Lines on standard error, with the time so far and an estimate of the time left."""
import math
import sys
import textwrap
import time
from typing import List

from batch import SIDE_BY_SIDE
from defects import CASES
from outcome import Outcome

PRIOR_S = 600  # the estimate starts as if that much work had gone at the usual speed


def usual_seconds(cases: List[str]) -> float:
    seconds = [CASES[case].seconds for case in cases]
    return sum(seconds) / SIDE_BY_SIDE + max(seconds, default=0) / 2


class Progress:
    def __init__(self) -> None:
        self._start = time.monotonic()
        self._done: List[str] = []

    def seconds(self) -> int:
        return int(time.monotonic() - self._start)

    def say(self, text: str, left: List[str]) -> None:
        slowness = (self.seconds() + PRIOR_S) / (usual_seconds(self._done) + PRIOR_S)
        minutes, seconds = divmod(self.seconds(), 60)
        print(f"[{minutes:2}:{seconds:02}, about {math.ceil(slowness * usual_seconds(left) / 60):2} min left] {text}",
              file=sys.stderr, flush=True)

    def ended(self, case: str, outcome: Outcome, left: List[str]) -> None:
        self._done.append(case)
        line = ": ".join(filter(None, (case, outcome.end.value, outcome.summary)))
        self.say(f"  {line}\n{textwrap.indent(outcome.detail, '    ')}".rstrip(), left)
