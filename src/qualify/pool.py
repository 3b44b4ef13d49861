"""The pool of one case, and what an administrator does to it. Only a restart concerns other pools."""
import contextlib
import glob
import time
from pathlib import Path
from typing import Any, Iterator, List, Optional, Set

import blob_headers
from access import Access
from container import STRIPE, Container
from engine_log import EngineLog, present_epoch
from outcome import Unfinished, wait_for

TARGETS = 2  # of each rank
REBUILD_LIMIT_S = 300
AGGREGATION_LIMIT_S = 400
AGGREGATION_GAP_S = 20  # the engine leaves younger writes alone
JOIN_LIMIT_S = 120


class RebuildFailed(Unfinished):
    def __init__(self, status: int) -> None:
        super().__init__(f"a rebuild failed with the status {status}")
        self.status = status


class Pool:
    def __init__(self, access: Access, label: str, ranks: List[int], new_ranks: int) -> None:
        """The last new_ranks of the ranks stay outside, for an extension."""
        self._access = access
        self._label = label
        self._containers: List[Container] = []
        self.ranks = ranks[:len(ranks) - new_ranks]
        self.new_ranks = ranks[len(self.ranks):]
        # Without reclaim:time, busy targets would keep old versions, which hide wrong parity.
        created = self._dmg("create", *access.pool_sizes, "--properties=rd_fac:1,svc_rf:1,reclaim:time",
                            "--ranks=" + ",".join(map(str, self.ranks)))
        self._log = EngineLog(access.engine_logs, created["uuid"])
        self._uuid = str(created["uuid"])

    def _dmg(self, command: str, *words: str) -> Any:
        return self._access.dmg("pool", command, self._label, *words)

    def _query(self) -> Any:
        return self._dmg("query", "--health-only")

    def leader(self) -> int:
        return int(self._query()["svc_ldr"])

    def version(self) -> int:
        return int(self._query()["version"])

    def set(self, setting: str) -> None:
        self._dmg("set-prop", setting)

    def new_container(self, file_class: str, chunk: int = 16 * STRIPE, checksums: bool = True) -> Container:
        label = f"box{len(self._containers)}"
        self._containers.append(Container(self._access, self._label, label, file_class, chunk, checksums))
        return self._containers[-1]

    def compare(self) -> None:
        for container in self._containers:
            container.compare()

    def compare_shards(self) -> None:
        for container in self._containers:
            container.compare_shards()

    @contextlib.contextmanager
    def rebuilding(self, command: str, rank: int, targets: int = TARGETS) -> Iterator[None]:
        """Drains, excludes or reintegrates a rank's first targets, runs the block, and awaits the rebuild."""
        before = self._query()
        disabled = before["disabled_targets"] + (-targets if command == "reintegrate" else targets)
        options = [] if targets == TARGETS else ["--target-idx=" + ",".join(map(str, range(targets)))]

        def is_rebuilt() -> bool:
            now = self._query()
            if now["rebuild"]["status"] != 0:
                raise RebuildFailed(now["rebuild"]["status"])
            # The map changes once for each target at the start of a rebuild, and again at its end.
            return bool(now["version"] > before["version"] + targets and now["disabled_targets"] == disabled
                        and now["rebuild"]["state"] == "done")

        self._dmg(command, f"--ranks={rank}", *options)
        yield
        wait_for(f"the rebuild of dmg pool {command}", REBUILD_LIMIT_S, is_rebuilt)

    def rebuild(self, command: str, rank: int, targets: int = TARGETS) -> None:
        with self.rebuilding(command, rank, targets):
            pass

    @contextlib.contextmanager
    def slow_start(self, rank: int) -> Iterator[None]:
        """The block requests a rebuild. It ends while the rank prepares that, which slow_start.c delays."""
        name = f"slow-{self._uuid[:8]}-{rank}"
        flags = {Path(log).with_name(name) for log in glob.glob(self._access.engine_logs)}
        for flag in flags:
            flag.touch()
        yield
        wait_for("a slow start of a rebuild", REBUILD_LIMIT_S, lambda: not all(map(Path.exists, flags)), pause_s=0.2)

    def change(self, command: str, rank: int) -> None:
        """Does not wait for the rebuild."""
        self._dmg(command, f"--ranks={rank}")

    def states(self, rank: int) -> Set[str]:
        return {target["target_state"] for target in self._dmg("query-targets", f"--rank={rank}")["Infos"]}

    def await_rest(self, rank: int, *states: str) -> None:
        """Returns once the rank's targets have these states and no rebuild is left. Some may fail and be repeated."""
        wait_for("the end of the rebuilds", REBUILD_LIMIT_S,
                 lambda: self.states(rank) <= {*states} and self._query()["rebuild"]["state"] == "done")

    def start_rebuild(self) -> int:
        """Starts the pool's first rebuild, and returns its version of the map once a rank has scanned."""
        self._access.dmg("pool", "rebuild", "start", self._label)
        wait_for("the scan of a rebuild", REBUILD_LIMIT_S, lambda: self._log.scanned_version() > 0, pause_s=0.2)
        return self._log.scanned_version()

    def has_completed_rebuild(self, version: int) -> bool:
        return self._log.has_completed_rebuild(version)

    def has_refused_to_read(self, epochs: List[int]) -> bool:
        return not self._log.refused_epochs().isdisjoint(epochs)

    def await_first_scan(self) -> None:
        wait_for("the start of a rebuild", REBUILD_LIMIT_S, self._log.rebuild_has_begun, pause_s=0.2)

    def lose(self, rank: int) -> None:
        """Excludes the rank without a rebuild, so that reads need the parity or the other replica.

        It also stops aggregation. Otherwise the defect racing-reads could show in the case of another defect.
        """
        self.set("self_heal:exclude;delay_rebuild,reclaim:disabled")
        self._dmg("exclude", f"--ranks={rank}")

    def allow_restarts(self) -> None:
        self.set("self_heal:rebuild")  # excludes no rank, however long its restart takes

    @contextlib.contextmanager
    def last_rank_stopped(self) -> Iterator[None]:
        rank = self.ranks[-1]
        self._access.dmg("system", "stop", "--force", f"--ranks={rank}")
        try:
            yield
        finally:  # later cases need the rank
            self._access.dmg("system", "start", f"--ranks={rank}")
            wait_for("a restarted rank", JOIN_LIMIT_S,
                     lambda: any(member["rank"] == rank for member in self._access.joined()))

    def restart_last_rank(self) -> None:
        with self.last_rank_stopped():
            pass

    def let_last_rank_die(self) -> None:
        """Its engine returns once the pool has excluded it."""
        with self.last_rank_stopped():
            wait_for("the exclusion of a dead rank", REBUILD_LIMIT_S,
                     lambda: int(self._query()["disabled_targets"]) > 0)

    def find_headers(self) -> List[blob_headers.Header]:
        return blob_headers.find(self._access.drives, self._uuid)

    def starts_with_old(self, headers: List[blob_headers.Header], damaged: Optional[blob_headers.Kind]) -> bool:
        """Restarts the whole system with those headers as of DAOS 2.6. Returns whether any engine opens the pool."""
        goal = self._log.count_set_ups() + len(self.ranks)
        failures = self._log.count_failed_starts()
        self._access.dmg("system", "stop", "--force")
        blob_headers.make_old(headers, damaged)
        self._access.dmg("system", "start")
        wait_for("the restarted ranks", JOIN_LIMIT_S, lambda: self._log.count_set_ups() >= goal)
        return self._log.count_failed_starts() < failures + len(self.ranks)

    def await_pass(self, epoch: int, by_vos: bool, or_error: int = 0) -> None:
        info = self._query()
        shards = len(self._containers) * int(info["total_targets"] - info["disabled_targets"])
        wait_for("aggregation", AGGREGATION_LIMIT_S,
                 lambda: self._log.count_aggregated(epoch, by_vos, or_error) >= shards, pause_s=0.5)

    def await_parity(self) -> None:
        """Returns once the parity has been brought up to date with all that is written."""
        self.await_pass(present_epoch(), by_vos=False)

    def await_aggregation(self) -> None:
        """Returns once the old versions are dropped too. Until then, parity that describes them reads right."""
        self.await_pass(present_epoch(), by_vos=True)

    def make_aggregation_due(self) -> None:
        """For a pool with reclaim:disabled. Afterwards, only that property keeps it from dropping old versions."""
        epoch = present_epoch()
        time.sleep(AGGREGATION_GAP_S)
        self.set("reclaim:time")
        self.await_pass(epoch, by_vos=False)
        self.set("reclaim:disabled")  # before the ranks agree on the new boundary
        wait_for("aggregation", AGGREGATION_LIMIT_S, lambda: self._log.count_agreed(epoch) >= len(self.ranks))
