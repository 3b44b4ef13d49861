"""What the engines' logs say about one pool. No command reports the progress of aggregation."""
import glob
import re
import time
from pathlib import Path
from typing import Dict, Iterator, Set, Tuple

# What the engines need so that they log these lines at once.
LOG_MASK = "INFO,container=DEBUG"
LOG_VARIABLES = ["DD_MASK=epc", "D_LOG_FLUSH=DEBUG", "D_LOG_FILE_APPEND_PID=1"]

SET_UP = b"Service fully up"
REFUSAL = b" because of old rebuild epoch"  # in 2.8.1, without the pool
EPOCH_START_S = 1609459200
EPOCHS_PER_S = 16 * 10**9
BOUNDARY = re.compile(r": refresh ec_agg_eph ([0-9a-f]+)")
SCANNED = re.compile(r"rb=\w+/(\d+)/\d+/Rebuild scan leader done")
COMPLETED = re.compile(r"rb=\w+/(\d+)/\d+/Rebuild \[completed\]")
REFUSED = re.compile(r"with epoch ([0-9a-f]+)" + REFUSAL.decode())
# The thread, the container with its target, and the end of the range or the status of the finished pass.
PASS = re.compile(r"(\[\d+/\d+/\d+\]).* (\S+): Aggregating (?:\{\S+ -> ([0-9a-f]+)\}|finished\. (-?\d+))")


def present_epoch() -> int:
    return int((time.time() - EPOCH_START_S) * EPOCHS_PER_S)


class EngineLog:
    def __init__(self, pattern: str, pool_uuid: str) -> None:
        self._pattern = pattern
        self._pool = pool_uuid[:8].encode()
        # Reading what came before the pool would take a case too long.
        self._offsets: Dict[str, int] = {path: Path(path).stat().st_size for path in glob.glob(pattern)}
        self._boundaries: Set[int] = set()
        self._latest: Dict[str, int] = {}
        self._running: Dict[Tuple[str, str], int] = {}
        self._finished: Set[Tuple[str, str, int, int]] = set()
        self._scans = 0
        self._scanned_version = 0
        self._completed_versions: Set[int] = set()
        self._failed_starts = 0
        self._refused_epochs: Set[int] = set()

    def _new_lines(self, path: str) -> Iterator[str]:
        with open(path, "rb") as file:
            file.seek(self._offsets.get(path, 0))
            *lines, incomplete = file.read().split(b"\n")
            self._offsets[path] = file.tell() - len(incomplete)
        return (line.decode(errors="replace") for line in lines if self._pool in line or REFUSAL in line)

    def _read(self) -> None:
        for path in glob.glob(self._pattern):
            for line in self._new_lines(path):
                self._scans += "rebuild_tgt_scan_handler" in line
                self._failed_starts += "id: [pool_start_failed]" in line
                for version in SCANNED.findall(line):
                    self._scanned_version = int(version)
                self._completed_versions.update(map(int, COMPLETED.findall(line)))
                self._refused_epochs.update(int(epoch, 16) for epoch in REFUSED.findall(line))
                for boundary in BOUNDARY.findall(line):
                    self._latest[path] = int(boundary, 16)
                    self._boundaries.add(self._latest[path])
                for thread, shard, end, status in PASS.findall(line):
                    if end:
                        self._running[path, thread] = int(end, 16)
                    elif (path, thread) in self._running:
                        self._finished.add((path, shard, self._running[path, thread], int(status)))

    def rebuild_has_begun(self) -> bool:
        self._read()
        return self._scans > 0

    def scanned_version(self) -> int:
        """The version of the map that a rebuild is for, or 0 until an engine has finished its scan."""
        self._read()
        return self._scanned_version

    def has_completed_rebuild(self, version: int) -> bool:
        self._read()
        return version in self._completed_versions

    def refused_epochs(self) -> Set[int]:
        """At which a source has not let a rebuild read, in any pool."""
        self._read()
        return self._refused_epochs

    def count_set_ups(self) -> int:
        """How often an engine has been through the start of all its pools."""
        return sum(Path(path).read_bytes().count(SET_UP) for path in glob.glob(self._pattern))

    def count_failed_starts(self) -> int:
        self._read()
        return self._failed_starts

    def count_agreed(self, epoch: int) -> int:
        """The engines that have learnt that the parity of a container is complete beyond the epoch."""
        self._read()
        return sum(boundary > epoch for boundary in self._latest.values())

    def count_aggregated(self, epoch: int, by_vos: bool, or_error: int = 0) -> int:
        """The pairs of a container and a target whose pass beyond the epoch has succeeded, or had that error.

        A pass of VOS is told from one that writes parity by its end, which is a boundary that the ranks have agreed on.
        """
        self._read()
        return len({(path, shard) for path, shard, end, status in self._finished
                    if status in (0, or_error) and end > epoch and (end in self._boundaries) == by_vos})
