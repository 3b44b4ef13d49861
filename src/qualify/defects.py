"""The cases, and the rows of common/engine_releases.tsv that get a verdict."""
from typing import Callable, Dict, NamedTuple, Optional

import cases
import releases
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
    side: str
    cells: Dict[str, str]  # by release


ORDINARY_WORK = "ordinary-work"
SLOW_START = "slow-start"
TWO_PARITIES = "two-parities"
CHECKS = (ORDINARY_WORK, SLOW_START, TWO_PARITIES)  # they show no defect, only harm by wrappers
CASES = {
    ORDINARY_WORK: Case(cases.ordinary_work, 4, 80),
    SLOW_START: Case(cases.slow_start, 4, 80),
    TWO_PARITIES: Case(cases.two_parities, 4, 70),
    "skipped-objects": Case(cases.skipped_objects, 3, 90, is_race=True),
    "parity-after-restart": Case(cases.parity_after_restart, 3, 130, restarts=True),
    "parity-after-snapshot": Case(cases.parity_after_snapshot, 3, 70),
    "garbage-after-snapshot": Case(cases.garbage_after_snapshot, 4, 200),
    "zeroed-byte": Case(cases.zeroed_byte, 3, 15),
    "failing-rebuild": Case(cases.failing_rebuild, 3, 50),
    "dropped-batch": Case(cases.dropped_batch, 4, 120),
    "destroyed-snapshot": Case(cases.destroyed_snapshot, 3, 130, is_race=True),
    "late-snapshot": Case(cases.late_snapshot, 3, 80),
    "racing-reads": Case(cases.racing_reads, 3, 45, is_race=True),
    "failed-discard": Case(cases.failed_discard, 3, 100, is_race=True),
    "writes-during-move": Case(cases.writes_during_move, 3, 110),
    "racing-opens": Case(cases.racing_opens, 3, 80, is_race=True),
    "live-length": Case(cases.live_length, 3, 10),
    "truncation-past-chunk": Case(cases.truncation_past_chunk, 3, 10),
    "inherited-epoch": Case(cases.inherited_epoch, 4, 110, is_race=True),
    "small-extents": Case(cases.small_extents, 4, 80),
    "hole-epochs": Case(cases.hole_epochs, 4, 90),
    "overlooked-writes": Case(cases.overlooked_writes, 4, 160, is_race=True),
    "early-aggregation": Case(cases.early_aggregation, 5, 150, is_race=True),
    "lagging-drain": Case(cases.lagging_drain, 4, 200, is_race=True, restarts=True),
    "stale-reads": Case(cases.stale_reads, 3, 40, is_race=True, restarts=True),
    "moved-shards": Case(cases.moved_shards, 3, 80, is_race=True),
    "old-headers": Case(cases.old_headers, 2, 90, restarts=True, has_drives=True),
    "outdated-rebuild": Case(cases.outdated_rebuild, 4, 90),
    "old-version": Case(cases.old_version, 3, 90, restarts=True),
    "failed-addition": Case(cases.failed_addition, 4, 60, is_race=True, new_ranks=1),
    "revived-shards": Case(cases.revived_shards, 3, 70, is_race=True),
}

TABLE = releases.read()
DEFECTS = [Defect(row.id, row.fault or "-", row.has_wrappers, CASES[row.id] if row.has_case else None, row.side,
                  row.cells)
           for row in TABLE.rows if row.has_wrappers or row.has_case or row.fault]
