"""Gives each batch of cases a new system in a new sandbox."""
import ctypes
from typing import Generator, List, Optional

import report
import result
import sandbox
from batch import Batch, Ended
from defects import CASES
from installation import Installation
from outcome import Refusal, Unfinished
from system import SERVERS, System


class Lab:
    """Both methods raise Unfinished if the system does not start."""

    def __init__(self, programs: Installation) -> None:
        self._programs = programs

    def probe(self, trial: Optional[result.Document]) -> report.Report:
        """Starts a single engine."""
        def work(send: sandbox.Send) -> None:
            system = System(self._programs, trial, servers=1)
            try:
                ctypes.CDLL(self._programs.libdfs)
            except OSError as error:
                raise Refusal(f"{error}. Install the package daos-client, or set LD_LIBRARY_PATH.") from None
            send(report.parse(system.version, system.reports()))

        child = sandbox.start(work)
        try:
            found: Optional[report.Report] = child.receive()
        finally:
            child.kill()
        if found is None:
            raise Unfinished("the sandbox ended early")
        return found

    def run(self, trial: result.Document, cases: List[str]) -> Generator[Ended, None, None]:
        """Runs the cases that need the same kind of system as the first one."""
        has_drives = CASES[cases[0]].has_drives
        servers = CASES[cases[0]].ranks if has_drives else SERVERS
        batch = [case for case in cases if CASES[case].has_drives == has_drives]
        child = sandbox.start(lambda send: Batch(System(self._programs, trial, servers, has_drives), batch, send).run())
        try:
            yield from iter(child.receive, None)
        finally:
            child.kill()
