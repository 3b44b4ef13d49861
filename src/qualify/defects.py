"""The known defects, in the order of spec/engine-defects.md. The server has the same ids in common/engine_defects.c."""
from typing import Callable, NamedTuple, Optional

import cases
from pool import Pool


class Case(NamedTuple):
    run: Callable[[Pool], None]
    ranks: int
    seconds: int  # roughly; it orders the runs and gives the time left
    is_race: bool = False  # whether timing or chance decides if the defect shows
    restarts: bool = False  # its last rank, which must have asynchronous commits and no other pool
    has_drives: bool = False  # it needs MD-on-SSD, and so a system of its own, whose ranks it may all restart
    new_ranks: int = 0  # so many of its ranks are not in the pool at first


class Defect(NamedTuple):
    id: str
    fault: str  # the name in the manual
    has_wrappers: bool
    case: Optional[Case]


DEFECTS = [
    Defect("skipped-objects", "skipped objects", True, Case(cases.skipped_objects, 3, 90, is_race=True)),
    Defect("parity-after-restart", "wrong parity", True, Case(cases.parity_after_restart, 3, 130, restarts=True)),
    Defect("parity-after-snapshot", "wrong blocks", True, Case(cases.parity_after_snapshot, 3, 70)),
    Defect("garbage-after-snapshot", "wrong blocks", True, Case(cases.garbage_after_snapshot, 4, 200)),
    Defect("zeroed-byte", "zeroed bytes", True, Case(cases.zeroed_byte, 3, 15)),
    Defect("failing-rebuild", "failing rebuilds", True, Case(cases.failing_rebuild, 3, 50)),
    Defect("dropped-batch", "undone truncations", True, Case(cases.dropped_batch, 4, 120)),
    Defect("overwritten-snapshot", "undone truncations", True, None),
    Defect("destroyed-snapshot", "undone truncations", True, Case(cases.destroyed_snapshot, 3, 130, is_race=True)),
    Defect("removed-parity", "wrong blocks", True, None),
    Defect("racing-reads", "wrong degraded reads", False, Case(cases.racing_reads, 3, 45, is_race=True)),
    Defect("failed-discard", "stale shards", True, Case(cases.failed_discard, 3, 100, is_race=True)),
    Defect("writes-during-move", "stale shards", True, Case(cases.writes_during_move, 3, 110)),
    Defect("racing-opens", "racing opens", True, Case(cases.racing_opens, 3, 80, is_race=True)),
    Defect("live-length", "wrong lengths in snapshots", False, Case(cases.live_length, 3, 10)),
    Defect("truncation-past-chunk", "truncation past a chunk", False, Case(cases.truncation_past_chunk, 3, 10)),
    Defect("inherited-epoch", "wrong blocks", True, Case(cases.inherited_epoch, 4, 110, is_race=True)),
    Defect("small-extents", "wrong blocks", True, Case(cases.small_extents, 4, 80)),
    Defect("hole-epochs", "wrong blocks", True, Case(cases.hole_epochs, 4, 90)),
    Defect("overlooked-writes", "wrong blocks", True, Case(cases.overlooked_writes, 4, 160, is_race=True)),
    Defect("early-aggregation", "wrong blocks", True, Case(cases.early_aggregation, 5, 150, is_race=True)),
    Defect("stale-reads", "stale reads", False, Case(cases.stale_reads, 3, 40, is_race=True, restarts=True)),
    Defect("moved-shards", "missing values", False, Case(cases.moved_shards, 3, 80, is_race=True)),
    Defect("faulty-targets", "faulty drives", False, None),
    Defect("old-headers", "pools of 2.6", True, Case(cases.old_headers, 2, 90, restarts=True, has_drives=True)),
    Defect("draining-targets", "stuck drains", True, None),
    Defect("copying-upgrade", "damaging upgrades", True, None),
    Defect("stored-times", "damaging upgrades", True, None),
    Defect("outdated-rebuild", "overlapping changes", True, Case(cases.outdated_rebuild, 4, 90)),
    Defect("old-version", "overlapping changes", True, Case(cases.old_version, 3, 90, restarts=True)),
    Defect("failed-addition", "overlapping changes", True,
           Case(cases.failed_addition, 4, 60, is_race=True, new_ranks=1)),
]

ORDINARY_WORK = "ordinary-work"
CASES = {ORDINARY_WORK: Case(cases.ordinary_work, 4, 80)}
CASES.update((defect.id, defect.case) for defect in DEFECTS if defect.case is not None)
