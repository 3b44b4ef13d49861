#!/usr/bin/env python3
"""Prints a series of events for overlaps.bats, which explains them.

usage: overlap_events.py SEED COUNT

No rebuild ends during the series, so only one host fails in it. At most two of the pool's five hosts lose targets,
which leaves a host for each shard. Host 1 leads the pool at first, and host 6 is not in it.
"""
import random
import sys

OLD_HOSTS = range(1, 6)
NEW_HOST = 6
SPARE_HOSTS = 2
WEIGHTS = {"exclude": 2, "drive": 3, "die": 3, "drain": 2, "back": 6, "extend": 2, "restart": 2, "stop": 2, "start": 12}

seed, count = map(int, sys.argv[1:])
draw = random.Random(seed)


class Pool:
    def __init__(self):
        self.states = {**dict.fromkeys(OLD_HOSTS, "in"), NEW_HOST: "new"}
        self.shrunk, self.faulty, self.dead = set(), set(), set()
        self.failed = None
        self.is_stopped = False

    def hosts(self, *states):
        return [host for host, state in self.states.items() if state in states]

    def may_shrink(self, host):
        return len((self.shrunk | {host}) - {NEW_HOST}) <= SPARE_HOSTS

    def choices(self, kind):
        """The hosts that the event can hit. None stands for the whole pool."""
        may_fail = [host for host in self.hosts("in", "draining", "adding")
                    if self.failed in (None, host) and self.may_shrink(host)]
        is_rebuilding = not self.is_stopped and bool(self.hosts("draining", "adding") or self.failed in OLD_HOSTS)
        return {
            "exclude": may_fail,
            "die": may_fail,
            "drive": [host for host in may_fail if host not in self.faulty],
            "drain": [host for host in self.hosts("in") if self.may_shrink(host)],
            "back": [host for host in self.hosts("out") if host not in self.faulty],
            "extend": [host for host in self.hosts("new") if host not in self.faulty],
            "restart": [host for host in (None, *self.states) if is_rebuilding and host not in self.dead],
            "stop": [None] if is_rebuilding else [],
            "start": [None] if self.is_stopped else [],
        }[kind]

    def weight(self, kind, host):
        if host is None or self.states[host] == "adding":
            return 8
        if host == 1 and kind in ("die", "restart"):
            return 6
        return 3 if host in self.shrunk else 1

    def apply(self, kind, host):
        self.is_stopped = kind == "stop"
        if kind in ("away", "exclude", "die", "drive", "drain"):
            self.shrunk.add(host)
        if kind in ("exclude", "die", "drive"):
            self.failed = host
        if kind in ("away", "exclude", "die"):
            self.states[host] = "new" if host == NEW_HOST else "out"
        if kind == "die":
            self.dead.add(host)
        elif kind == "drive":
            self.faulty.add(host)
        elif kind == "drain":
            self.states[host] = "draining"
        elif kind in ("back", "extend"):
            self.states[host] = "adding"
            self.dead.discard(host)
        return kind if host is None else f"{kind}:{host}"

    def next_event(self):
        kinds = [kind for kind in WEIGHTS if self.choices(kind)]
        kind, = draw.choices(kinds, [WEIGHTS[kind] for kind in kinds])
        hosts = self.choices(kind)
        return self.apply(kind, *draw.choices(hosts, [self.weight(kind, host) for host in hosts]))


pool = Pool()
series = pool.apply("away", draw.choice(OLD_HOSTS)) if draw.randrange(5) == 0 else ""
for number in range(count):
    event = pool.next_event()
    is_hasty = number > 0 and event != "stop" and not series.endswith("stop") and draw.randrange(5) == 0
    series += ("+" if is_hasty else " ") + event
print(series.strip(), f"lose:{draw.choice([host for host in OLD_HOSTS if host not in pool.shrunk])}")
