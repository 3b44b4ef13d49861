"""How one run of a case ends."""
import time
from enum import Enum
from typing import Callable, NamedTuple


class End(Enum):
    CLEAN = "clean"
    SHOWN = "shown"
    UNFINISHED = "unfinished"


class Outcome(NamedTuple):
    end: End
    summary: str = ""  # goes into the result, so it has no path or name of the site
    detail: str = ""  # is only printed


class Shown(Exception):
    """The case has seen its defect. The text is the summary."""


class Unfinished(Exception):
    """A step failed, so the run says nothing about the defect."""

    def __init__(self, summary: str, detail: str = "") -> None:
        super().__init__(summary, detail)
        self.summary = summary
        self.detail = detail


class Refusal(Exception):
    """The qualification cannot run. The text says why, and what to do."""


def outcome_of(action: Callable[[], None]) -> Outcome:
    try:
        action()
    except Shown as shown:
        return Outcome(End.SHOWN, str(shown))
    except Unfinished as error:
        return Outcome(End.UNFINISHED, error.summary, error.detail)
    except Exception as error:  # another release of the programs can answer in any form
        return Outcome(End.UNFINISHED, f"a step failed with {type(error).__name__}", str(error))
    return Outcome(End.CLEAN)


def wait_for(what: str, limit_s: int, condition: Callable[[], bool], pause_s: float = 1) -> None:
    deadline = time.monotonic() + limit_s
    while not condition():
        if time.monotonic() > deadline:
            raise Unfinished(f"waited {limit_s} s for {what}")
        time.sleep(pause_s)
