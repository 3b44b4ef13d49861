"""The sequences that show the defects of spec/engine-defects.md. Each raises Shown if it sees its defect.

Cells and chunks are a fraction of the default sizes, so that small pools have many of them.
"""
import errno
import functools
import itertools
import random
import time
from typing import List

import blob_headers
from container import CELL, KIB, STRIPE, Container, for_each
from engine_log import present_epoch
from libdfs import CallFailed
from outcome import End, Shown, Unfinished, outcome_of, wait_for
from pool import AGGREGATION_GAP_S, JOIN_LIMIT_S, REBUILD_LIMIT_S, Pool, RebuildFailed
from writers import overwriters, repeat, repeating

CHUNK = 4 * STRIPE  # as with the default sizes
RETURN_NOTICE_S = 20  # a pool's leader hears of a restart after 10 s, and then fails a running rebuild
COMMIT_S = 15  # an engine that commits in batches does so after 10 s
DER_INVAL = -1003
DER_IO = -2001
DER_SHUTDOWN = -2017


def names(count: int) -> List[str]:
    return [str(number) for number in range(count)]


def write_files(container: Container, count: int, offset: int, size: int) -> None:
    for_each(names(count), lambda name: container.write(name, offset, size))


def ordinary_work(pool: Pool) -> None:
    """Writes, a rebuild and a reintegration, in a way that provokes no known defect."""
    for file_class in "RP_2G1", "EC_2P1G1":
        write_files(pool.new_container(file_class, CHUNK), 12, 0, 2 * CHUNK)
    leader = pool.leader()
    first, second, _ = (rank for rank in pool.ranks if rank != leader)
    pool.rebuild("exclude", first)
    pool.compare()
    pool.rebuild("reintegrate", first)
    pool.lose(second)
    pool.compare()


def slow_start(pool: Pool) -> None:
    """The map changes while an engine still prepares a rebuild. A wrapper that ends it then can crash that engine."""
    write_files(pool.new_container("RP_2G1"), 16, 0, STRIPE)
    leader = pool.leader()
    slow, first, second = (rank for rank in pool.ranks if rank != leader)
    with pool.slow_start(slow):
        pool.change("drain", first)
    pool.change("drain", second)
    pool.await_rest(second, "down_out")
    pool.compare()


def two_parities(pool: Pool) -> None:
    """A truncation leaves the parity of a snapshot in place. The second parity shard must not wait for its end."""
    container = pool.new_container("EC_2P2G1", CHUNK)
    write_files(container, 12, 0, CHUNK)
    container.take_snapshot()
    for_each(names(12), lambda name: container.truncate(name, 37 * KIB))
    pool.await_aggregation()
    pool.lose(pool.ranks[2])
    pool.compare()


# ---- a returning target ----

def skipped_objects(pool: Pool) -> None:
    leader = pool.leader()
    pool.rebuild("drain", leader)
    for _ in range(4):  # only the first batch of each container is skipped
        write_files(pool.new_container("RP_2G1"), 20, 0, STRIPE)
    if pool.leader() != leader:
        raise Unfinished("the pool's leader changed")
    pool.rebuild("reintegrate", leader)
    pool.compare_shards()
    pool.lose(next(rank for rank in pool.ranks if rank != leader))
    pool.compare()


def racing_opens(pool: Pool) -> None:
    """The returning targets lack the containers, and several writes of each client arrive at once."""
    def write(container: Container, name: str) -> None:
        container.write(name, random.randrange(64) * KIB, 64)

    leader = pool.leader()
    pool.rebuild("drain", leader)
    containers = [pool.new_container("RP_2GX", STRIPE) for _ in range(4)]
    steps = [functools.partial(write, container, name) for container in containers for name in names(6)]
    repeat(steps, 1)
    try:
        with repeating(steps, pause_s=0.1):
            pool.rebuild("reintegrate", leader)
    except CallFailed as error:
        raise Shown(error.summary) if error.code == errno.EEXIST else error
    except RebuildFailed as error:
        raise Shown("the reintegration fails with DER_SHUTDOWN") if error.status == DER_SHUTDOWN else error


def failed_discard(pool: Pool) -> None:
    """The rank leaves with overwrites that await aggregation, and resumes that within 2 s of its return.

    It needs enough extents to be still discarding them.
    """
    chunk, count = 32 * KIB, 90
    pool.set("reclaim:disabled")
    container = pool.new_container("RP_2GX", chunk, checksums=False)
    for start in 2 * list(range(0, count * chunk, chunk)):
        container.scatter("file", range(start, start + chunk, 64), 32)
    pool.make_aggregation_due()
    pool.lose(pool.ranks[2])
    container.truncate("file", 0)
    container.truncate("file", count * chunk)
    with pool.rebuilding("reintegrate", pool.ranks[2]):
        pool.set("reclaim:time")
    pool.lose(pool.ranks[1])
    pool.compare()


def writes_during_move(pool: Pool) -> None:
    container = pool.new_container("RP_2G1", CHUNK, checksums=False)
    pool.rebuild("drain", pool.ranks[2])
    with pool.rebuilding("reintegrate", pool.ranks[2]):  # it starts after 5 s, and these writes go to both places
        write_files(container, 32, 0, 2 * CHUNK)
    for size in 37 * KIB, 2 * CHUNK:
        for_each(names(32), lambda name: container.truncate(name, size))
    pool.rebuild("drain", pool.ranks[2])
    pool.lose(pool.ranks[1])
    pool.compare()


def revived_shards(pool: Pool) -> None:
    """The spare targets miss the truncations, which must come in the 5 s before the rebuild starts."""
    container = pool.new_container("RP_2G1", CHUNK, checksums=False)
    leader = pool.leader()
    changing, other = (rank for rank in pool.ranks if rank != leader)
    pool.set("self_heal:exclude;delay_rebuild")
    pool.change("exclude", changing)
    write_files(container, 16, 0, 2 * CHUNK)
    pool.change("reintegrate", changing)
    for_each(names(16), lambda name: container.truncate(name, 37 * KIB))
    pool.change("exclude", changing)
    pool.start_rebuild()
    pool.await_rest(changing, "down_out")
    pool.lose(other)
    pool.compare()


# ---- overwrites of erasure-coded files ----

def parity_after_restart(pool: Pool) -> None:
    pool.allow_restarts()
    container = pool.new_container("EC_2P1G1")
    pool.await_aggregation()
    repeat(overwriters(container, 24), 8)
    pool.restart_last_rank()
    for_each(names(24), container.reads_back)  # opens the container, which commits the rank's last writes
    pool.await_aggregation()
    pool.lose(pool.ranks[0])
    pool.compare()


def parity_after_snapshot(pool: Pool) -> None:
    container = pool.new_container("EC_2P1G1")
    steps = overwriters(container, 12)
    repeat(steps, 1)
    container.take_snapshot()
    repeat(steps, 8)
    pool.await_aggregation()
    pool.lose(pool.ranks[2])
    pool.compare()


def garbage_after_snapshot(pool: Pool) -> None:
    """Each rebuild of the parity moves the partial stripes to a later snapshot, the second past their new parity."""
    container = pool.new_container("EC_2P1GX", CHUNK)
    write_files(container, 32, 0, 3 * KIB)
    container.take_snapshot()
    pool.rebuild("drain", pool.ranks[3])
    write_files(container, 32, 0, CHUNK)
    container.take_snapshot()
    pool.await_aggregation()
    pool.rebuild("reintegrate", pool.ranks[3])
    write_files(container, 32, 640, 640)
    pool.await_aggregation()
    pool.lose(pool.ranks[2])
    pool.compare()


def inherited_epoch(pool: Pool) -> None:
    """Keys get overwrites from before and after the change of the map. Later ones would repair their stripes."""
    steps = overwriters(pool.new_container("EC_2P1G1"), 32)
    repeat(steps, 16)
    with pool.rebuilding("drain", pool.ranks[3]), repeating(steps, pause_s=0.3):
        pool.await_first_scan()
    pool.await_aggregation()
    pool.lose(pool.ranks[2])
    pool.compare()


def small_extents(pool: Pool) -> None:
    """A rebuild ends a batch at each version of the map, so the old parity parts the overwrites from the new parity."""
    def write(name: str) -> None:
        container.scatter(name, [0, CELL], 4)
        container.write(name, STRIPE, STRIPE)
        container.scatter(name, [STRIPE, STRIPE + CELL], 4)

    pool.set("reclaim:disabled")
    container = pool.new_container("EC_2P1G1")
    write_files(container, 32, 0, STRIPE)
    pool.rebuild("drain", pool.ranks[0], targets=1)
    for_each(names(32), write)
    pool.rebuild("drain", pool.ranks[3])
    pool.compare()


def hole_epochs(pool: Pool) -> None:
    """Full stripes overwrite a first hole, and a later hole lies behind them."""
    def write(name: str) -> None:
        container.write(name, 0, 3 * STRIPE)
        container.truncate(name, STRIPE)
        container.write(name, STRIPE, 5 * STRIPE)
        container.truncate(name, 5 * STRIPE)

    pool.set("reclaim:disabled")
    container = pool.new_container("EC_2P1G1")
    for_each(names(32), write)
    pool.rebuild("drain", pool.ranks[3])
    pool.compare()
    pool.set("reclaim:time")
    pool.await_parity()
    pool.lose(pool.ranks[2])
    pool.compare()


def overlooked_writes(pool: Pool) -> None:
    """The target that gets the parity has the container, but no client has written to it there."""
    steps = [overwriters(pool.new_container("EC_2P1G1"), 1)[0] for _ in range(6)]
    pool.await_aggregation()
    repeat(steps, 20)
    pool.rebuild("drain", pool.ranks[3])
    pool.await_aggregation()
    pool.lose(pool.ranks[2])
    pool.compare()


def early_aggregation(pool: Pool) -> None:
    """A rebuild of data takes its epochs from parity that an earlier rebuild has written."""
    pool.set("reclaim:disabled")  # as if aggregation were behind
    repeat(overwriters(pool.new_container("EC_2P2G1"), 40), 6)
    pool.rebuild("drain", pool.ranks[4])
    pool.rebuild("drain", pool.ranks[3])
    pool.set("reclaim:time")
    pool.await_aggregation()
    pool.compare_shards()
    pool.compare()


def lagging_drain(pool: Pool) -> None:
    """Each container has one file, so that only the rank with its parity has work. The others pass the overwrites."""
    pool.allow_restarts()
    containers = [pool.new_container("EC_2P1G1", checksums=False) for _ in range(10)]
    for_each(containers, lambda container: container.write("file", 0, 4 * STRIPE))
    pool.set("reclaim:disabled")
    for_each(containers, lambda container: container.scatter("file", range(100, 4 * STRIPE, 3 * CELL), 3000))
    time.sleep(COMMIT_S)  # or the others could not pass them
    with pool.last_rank_stopped():
        pool.set("reclaim:time")
        time.sleep(2 * AGGREGATION_GAP_S + 5)
        pool.set("reclaim:disabled")
    time.sleep(RETURN_NOTICE_S)
    pool.rebuild("drain", pool.ranks[-1])
    pool.set("reclaim:time")
    pool.await_aggregation()
    pool.compare_shards()
    pool.lose(pool.ranks[0])
    pool.compare()


# ---- truncations ----

def zeroed_byte(pool: Pool) -> None:
    container = pool.new_container("EC_2P1GX", CHUNK)
    write_files(container, 24, 0, CHUNK)
    pool.lose(pool.ranks[2])
    for_each(names(24), lambda name: container.truncate(name, (int(name) + 1) * 2500))
    # A file that grows must still get its last record.
    for_each(names(12), lambda name: container.truncate(name, container.size(name) + 12500))
    pool.compare()


def change_around_snapshot(container: Container) -> None:
    """A file's name says what happens to it before the snapshot, and what after it."""
    def change(name: str, how: str, overwritten: int, truncated: int) -> None:
        if how == "overwrite":
            container.write(name, overwritten, overwritten)
        elif how == "truncate":
            container.truncate(name, truncated)
        elif how == "rewrite":
            container.rewrite(name, 2 * CHUNK)
        elif how == "remove":
            container.remove(name)

    files = [f"{before}-{after}-{number}" for before in ("none", "overwrite", "truncate")
             for after in ("none", "overwrite", "truncate", "rewrite", "remove")
             for number in range(20 if before == after == "truncate" else 2)]
    for_each(files, lambda name: container.write(name, 0, 2 * CHUNK))
    for_each(files, lambda name: change(name, name.split("-")[0], 17 * KIB, 93 * KIB))
    container.take_snapshot()
    for_each(files, lambda name: change(name, name.split("-")[1], 23 * KIB, 37 * KIB))


def failing_rebuild(pool: Pool) -> None:
    change_around_snapshot(pool.new_container("RP_2G1", CHUNK))
    try:
        pool.rebuild("exclude", pool.ranks[2])
    except RebuildFailed as error:
        raise Shown("the rebuild fails with DER_INVAL") if error.status == DER_INVAL else error
    pool.lose(pool.ranks[1])
    pool.compare()


def dropped_batch(pool: Pool) -> None:
    change_around_snapshot(pool.new_container("EC_2P1GX", CHUNK))
    pool.rebuild("drain", pool.ranks[3])
    pool.rebuild("reintegrate", pool.ranks[3])
    pool.rebuild("drain", pool.ranks[2])
    pool.compare()
    pool.lose(pool.ranks[1])
    pool.compare()


def destroyed_snapshot(pool: Pool) -> None:
    """The two aggregations race for each file, so several containers give several chances."""
    containers = [pool.new_container("EC_2P1G1", CHUNK, checksums=False) for _ in range(4)]
    for container in containers:
        write_files(container, 16, 0, CHUNK)
        container.take_snapshot()
        for_each(names(16), lambda name: container.rewrite(name, 37 * KIB))
    pool.await_aggregation()
    for container in containers:
        container.destroy_snapshots()
    pool.await_aggregation()
    pool.compare()
    pool.lose(pool.ranks[1])
    pool.compare()


def late_snapshot(pool: Pool) -> None:
    """Snapshots follow each other throughout a rebuild. Only one of the containers has an earlier one."""
    containers = [pool.new_container("RP_2G1") for _ in range(2)]
    for container in containers:
        write_files(container, 12, 0, STRIPE)
    containers[0].take_snapshot()
    epochs = []

    def is_rebuilt() -> bool:
        for container in containers:
            write_files(container, 12, random.randrange(STRIPE), KIB)
            epochs.append(container.take_snapshot())
        if pool.has_refused_to_read(epochs):
            raise Shown("a rebuild waits to read at a snapshot that is newer than itself")
        return pool.states(pool.ranks[2]) == {"down_out"}

    pool.change("exclude", pool.ranks[2])
    wait_for("the end of the rebuild", REBUILD_LIMIT_S, is_rebuilt, pause_s=8)
    pool.lose(pool.ranks[1])
    pool.compare()


# ---- changes that overlap ----

def outdated_rebuild(pool: Pool) -> None:
    """The first drain must give way to one for the newer map. Until then, the engine refuses all writes."""
    write_files(pool.new_container("RP_2G1"), 32, 0, STRIPE)
    pool.change("drain", pool.ranks[3])
    version = pool.version()
    pool.await_first_scan()
    pool.change("drain", pool.ranks[2])
    if pool.has_completed_rebuild(version):
        raise Unfinished("the first rebuild ended too early")
    write_files(pool.new_container("RP_2G1"), 16, 0, STRIPE)  # a new connection has the newer map
    if pool.has_completed_rebuild(version):
        raise Shown("writes wait for the end of a rebuild that a second drain has outdated")
    pool.await_rest(pool.ranks[2], "down_out")
    pool.compare()
    pool.lose(pool.ranks[1])
    pool.compare()


def old_version(pool: Pool) -> None:
    """The death of a rank changes the map once more after the last of its targets has failed."""
    container = pool.new_container("RP_2GX", STRIPE)
    pool.set("self_heal:exclude")
    pool.let_last_rank_die()
    write_files(container, 8, 0, CHUNK)
    version = pool.version()
    is_old = pool.start_rebuild() < version
    write_files(container, 8, 0, CHUNK)
    if is_old and pool.states(pool.ranks[-1]) == {"down_out"}:  # a write that is merely slow can outlast it too
        raise Shown("writes wait for the end of a rebuild that is older than the map")
    pool.await_rest(pool.ranks[-1], "down_out")
    pool.compare()


def failed_addition(pool: Pool) -> None:
    """The rebuild still moves shards between the other ranks, but clients write to both places only for a target
    that is being added. From 2.8.1 on, the extension must have started.
    """
    container = pool.new_container("RP_2G1")
    write_files(container, 32, 0, KIB)
    numbers = itertools.count(32)
    rank, = pool.new_ranks
    pool.change("extend", rank)
    pool.await_first_scan()
    pool.change("exclude", rank)
    with repeating([lambda: container.write(str(next(numbers)), 0, KIB)], pause_s=0.05):
        pool.await_rest(rank, "new", "down_out")
    pool.compare()
    pool.lose(pool.ranks[1])
    pool.compare()


# ---- defects without a wrapper ----

def stale_reads(pool: Pool) -> None:
    """A read must reach the restarted engine before its resync, which each container has for itself."""
    def read(container: Container, name: str) -> None:
        if not container.reads_back(name):
            raise Shown("a read missed an acknowledged write")

    pool.allow_restarts()
    containers = [pool.new_container("RP_2G1", checksums=False) for _ in range(4)]
    steps = [functools.partial(read, container, name) for container in containers for name in names(12)]
    for _ in range(3):
        for container in containers:
            write_files(container, 12, 0, 64)
        pool.restart_last_rank()
        repeat(steps, 1)


def moved_shards(pool: Pool) -> None:
    write_files(pool.new_container("RP_3G1"), 192, 0, KIB)
    pool.rebuild("exclude", pool.ranks[0], targets=1)
    with pool.rebuilding("exclude", pool.ranks[1], targets=1):
        during = outcome_of(pool.compare)
    pool.compare()
    if during.end is End.SHOWN:
        raise Shown(f"only during the rebuild, {during.summary}")
    if during.end is End.UNFINISHED:
        raise Unfinished(during.summary, during.detail)


def racing_reads(pool: Pool) -> None:
    """Each file is being read when aggregation removes the parity of its truncated stripe.

    An engine without the defect keeps that parity: its pass fails, because it lacks the lost shard's data.
    """
    def read(name: str) -> None:
        if not container.reads_back(name):
            raise Shown("a degraded read returned wrong bytes during aggregation")

    pool.set("reclaim:disabled")
    container = pool.new_container("EC_2P1G1")
    write_files(container, 32, 0, STRIPE)
    for_each(names(32), lambda name: container.truncate(name, 13 * KIB))
    written = present_epoch()
    pool.lose(pool.ranks[1])
    time.sleep(AGGREGATION_GAP_S)
    with repeating([functools.partial(read, name) for name in names(32)], pause_s=0):
        pool.set("reclaim:time")
        pool.await_pass(written, by_vos=False, or_error=DER_IO)


def live_length(pool: Pool) -> None:
    size = 93 * KIB
    container = pool.new_container("RP_2G1", CHUNK)
    container.write("file", 0, size)
    snapshot = container.take_snapshot()
    container.truncate("file", 37 * KIB)
    count = len(container.new_mount(snapshot).read("file", 2 * CHUNK))
    if count != size:
        raise Shown(f"a snapshot's file reads with {count} of {size} bytes")


def truncation_past_chunk(pool: Pool) -> None:
    container = pool.new_container("RP_2G1", CHUNK)
    container.write("file", 0, 2 * CHUNK)
    container.truncate("file", CHUNK + 1)
    pool.compare()


# ---- storage of DAOS 2.6 ----

def old_headers(pool: Pool) -> None:
    """Only the headers are those of 2.6. The engine must refuse them with a wrong checksum, and else replace them."""
    pool.allow_restarts()
    write_files(pool.new_container("RP_2G1"), 20, 0, STRIPE)
    headers = pool.find_headers()
    for damaged in blob_headers.META, blob_headers.WAL:
        if pool.starts_with_old(headers, damaged):
            raise Shown("a pool starts although its old headers have a wrong checksum")
    if not pool.starts_with_old(headers, None):
        raise Shown("a pool with the headers of DAOS 2.6 does not start")
    pool.compare_shards()
    # This process had connections to the former engines, and each of those loses a request.
    wait_for("a new connection", JOIN_LIMIT_S, lambda: outcome_of(pool.compare).end is not End.UNFINISHED)
    pool.compare()
    if pool.find_headers() != headers:
        raise Shown("some headers of DAOS 2.6 were not replaced")
