"""An administrator who does only what health and refusals advise, and knows only what is lost for good."""
import json
import re
import time
from collections import Counter

from cluster import NotYet, Violation
from model import must, ready

# The first command of each way to a blank system. From there on, advice must lead.
OPENERS = ("erase-system", "force-format")
GOALS = ("running", *OPENERS)
# "If it lasts": how long a report stays the same before a restart, or before a step is repeated.
LASTS_S = 10
COMMAND_S = 45
IF_IT_LASTS = {"restart-server", "reexec-server", "kill-ranks"}
ONLY_FOR_BLANK = {"stop-ranks", "erase-system", "force-format", "format-system", "wipe-storage", "unlist-replica"}
MAX_REPEATS = 2


def expand(folded):
    """The items of a list like a[1-2]:3,b or 0-1,4."""
    items = []
    for part in re.findall(r"(?:[^,\[]|\[[^\]]*\])+", folded):
        if match := re.fullmatch(r"(.*)\[(.*)\](.*)", part):
            items += [f"{match[1]}{number}{match[3]}" for number in expand(match[2])]
        elif match := re.fullmatch(r"(\d+)-(\d+)", part):
            items += map(str, range(int(match[1]), int(match[2]) + 1))
        else:
            items.append(part)
    return items


def describe(step):
    return " ".join(filter(None, (step.get(key) for key in ("action", "hosts", "ranks", "pool"))))


def envelope(result):
    try:
        return json.loads(result.out)
    except ValueError:
        return {}


class Follower:
    """`plan_ACTION` returns a function that carries a step out, or None if the step's condition is not true."""

    def __init__(self, model, goal, note):
        self.model, self.cluster, self.note = model, model.cluster, note
        self.blank = goal != "running"
        self.opener = {"action": goal} if self.blank else None
        self.outcomes = Counter()
        self.done = set()  # steps that have succeeded
        self.refused = set()  # steps that have failed since the last success
        self.report, self.since, self.lasts = None, 0, False

    # ---- following ----

    def follow(self):
        while self.cluster.eventually(self.take_step):
            pass
        if self.blank:
            self.check_blank()
        else:
            self.check_data()

    def take_step(self):
        """Returns False at the goal. A dead end is a NotYet that lasts until the deadline."""
        health = ready_report(self.cluster.dmg("system", "health", "--refresh"))
        if self.has_arrived(health):
            return False
        report = [(problem["id"], problem["hosts"], problem["ranks"]) for problem in health["problems"]]
        if report != self.report:
            self.report, self.since = report, time.monotonic()
            raise NotYet(f"the report still changes: {report}")
        self.lasts = time.monotonic() - self.since > LASTS_S
        steps = self.steps_of(health)
        if not self.try_steps(steps, ()):
            raise NotYet(f"dead end: nothing helps of {sorted({describe(step) for step in steps})} in {report}")
        self.report = None
        return True

    def steps_of(self, health):
        if "next_steps" in health:
            return health["next_steps"]["blank" if self.blank else "running"]["actions"]
        if self.opener:
            return [self.opener]
        causes_first = sorted(health["problems"], key=lambda problem: problem["caused_by"] is not None)
        return [step for problem in causes_first for step in problem["actions"]]

    def try_steps(self, steps, refusers):
        """Carries out the first step that applies. If it is refused, follows the refusal."""
        for step in steps:
            name = describe(step)
            is_repeat = name in self.done | self.refused
            if name in refusers or (not self.lasts and (is_repeat or step["action"] in IF_IT_LASTS)):
                continue
            planner = getattr(self, "plan_" + step["action"].replace("-", "_"), None)
            command = planner and (self.blank or step["action"] not in ONLY_FOR_BLANK) and planner(step)
            if command:
                self.carry_out(name, command, refusers)
                return True
        return False

    def carry_out(self, name, command, refusers):
        result = command()
        answer = {} if result is None or result.ok else envelope(result) or {"error": result.text}
        advised = answer.get("actions", [])
        outcome = f"{answer['error']}; advised: {[describe(step) for step in advised]}" if answer else "done"
        self.note(f"{name}: {outcome}")
        key = name, outcome, len(self.done)  # a step that succeeds for the first time is progress
        self.outcomes[key] += 1
        if self.outcomes[key] > MAX_REPEATS:
            raise Violation(f"circle: the advice keeps leading to {name}: {outcome}")
        if answer:
            self.refused.add(name)
            self.try_steps(advised, (*refusers, name))
        else:
            self.done.add(name)
            self.refused.clear()

    # ---- the goals ----

    def has_arrived(self, health):
        if self.opener or health["status"] == "ERROR":
            return False
        members = self.cluster.dmg("system", "query", patience=COMMAND_S)
        joined = members.ok and {one["addr"] for one in members.response["members"] or [] if one["state"] == "joined"}
        if not joined or any(host.address not in joined or not host.up for host in self.alive()):
            return False
        return self.blank or (self.pools() == [self.model.pool] and not any(
            problem["id"] == "POOL_DEGRADED" for problem in health["problems"]))

    def pools(self):
        return [pool["uuid"] for pool in ready(self.cluster.dmg("pool", "list", "-n")).response["pools"] or []]

    def check_data(self):
        stored = self.model.stored_attributes()
        for key in self.model.attributes:
            self.model.attributes.check(key, stored.get(key))
        self.model.check_values()

    def check_blank(self):
        if self.cluster.eventually(self.pools) or self.model.stored_attributes():
            raise Violation("the new system has records of the old one")
        for host in self.alive():
            if list(host.scm.rglob(self.model.pool)):
                raise Violation(f"{host} keeps the data of the old pool")
        self.cluster.eventually(lambda: ready(self.cluster.dmg("pool", "create", "--scm-size=32MB", "new")))

    # ---- targets ----

    def alive(self):
        return [host for host in self.cluster.hosts if not host.lost]

    def hosts_of(self, step):
        if step.get("hosts", "") not in ("", "?"):
            return [host for host in self.cluster.hosts if {host.address, host.old_address} & {*expand(step["hosts"])}]
        if step.get("ranks", "") not in ("", "?"):
            return [host for host, rank in self.model.ranks.items() if str(rank) in expand(step["ranks"])]
        return self.cluster.hosts

    def dmg(self, *args, step=None):
        ranks = ("--ranks", step["ranks"]) if step and step["ranks"] else ()
        return lambda: self.cluster.dmg(*args, *ranks, patience=COMMAND_S)

    @staticmethod
    def on_each(hosts, function):
        def command():
            for host in hosts:
                function(host)
        return command if hosts else None

    # ---- servers ----

    def plan_wait(self, step):
        """Time ends a partition."""
        return self.cluster.network.heal if self.cluster.network.cuts else None

    plan_inspect = plan_wait

    def plan_start_server(self, step):
        return self.on_each([host for host in self.hosts_of(step) if not host.up and not host.lost],
                            lambda host: host.resume())

    def plan_restart_server(self, step):
        return self.on_each([host for host in self.hosts_of(step) if not host.lost], lambda host: host.restart())

    def plan_set_address(self, step):
        moved = [host for host in self.hosts_of(step) if host.old_address]
        return moved and self.dmg("system", "set-address", moved[0].old_address, moved[0].address)

    def plan_unlist_replica(self, step):
        kept = [host for host in self.model.replicas if not (host.lost and host in self.hosts_of(step))]

        def command():
            self.model.replicas = kept if len(kept) % 2 else kept[:-1]
            for host in self.alive():
                host.configure(self.model.replicas)
                host.restart()
        return kept and kept != self.model.replicas and command

    # ---- ranks and pools ----

    def plan_start_ranks(self, step):
        return self.dmg("system", "start", step=step)

    def plan_stop_ranks(self, step):
        return self.dmg("system", "stop", step=step)

    def plan_clear_exclude(self, step):
        return not any(host.lost for host in self.hosts_of(step)) and self.dmg("system", "clear-exclude", step=step)

    def plan_exclude_ranks(self, step):
        command = ("pool", "exclude", step["pool"]) if step.get("pool") else ("system", "exclude")
        return all(host.lost for host in self.hosts_of(step)) and self.dmg(*command, step=step)

    def plan_reintegrate(self, step):
        are_back = all(host.up for host in self.hosts_of(step)) and not self.cluster.network.cuts
        return are_back and self.dmg("pool", "reintegrate", step["pool"], step=step)

    def plan_import_pool(self, step):
        return self.dmg("pool", "import", step["pool"])

    # ---- the system database ----

    def plan_remove_replica(self, step):
        lost = [host for host in self.hosts_of(step) if host.lost]
        return lost and self.dmg("system", "replica", "remove", lost[0].address)

    def offline(self, host, *args, running=()):
        """Stops all servers, starts `running`, and runs `daos_server ms`. An outage calls for that once."""
        def command():
            stopped = [one for one in self.alive() if one not in running]
            for one in self.alive():
                if one.process:
                    one.stop(kill=one.frozen)
            for one in running:
                one.start()
            result = host.ms(*args, "--force")
            for one in sorted(stopped, key=lambda one: one is not host):
                one.start()
            if result.ok:
                self.model.quorum_lost = self.model.database_lost = False
            return result
        return command

    def surviving_replica(self):
        return next(host for host in self.model.replicas if not host.lost)

    def plan_recover_database(self, step):
        return not self.blank and self.model.quorum_lost and self.offline(self.surviving_replica(), "recover")

    def plan_restore_database(self, step):
        return (not self.blank and self.model.database_lost and self.model.backup is not None
                and self.offline(self.surviving_replica(), "restore", "-p", self.cluster.dir / "backup"))

    def plan_rebuild_database(self, step):
        if self.blank or not self.model.database_lost:
            return None
        replica = self.surviving_replica()
        witness = [host for host in self.alive() if replica.wiped and not host.wiped][:1]
        return self.offline(replica, "rebuild", *(f"-l{host.address}" for host in witness), running=witness)

    # ---- storage ----

    def plan_format_system(self, step):
        return not self.opener and self.dmg("storage", "format")

    def plan_format_hosts(self, step, *options):
        hosts = [host for host in self.hosts_of(step) if host.wiped or (options and host.reformatted)]

        def command():
            result = self.dmg("storage", "format", *options, "-l", hosts[0].address)()
            hosts[0].wiped &= not result.ok
            hosts[0].reformatted |= result.ok
            return result
        return hosts and not self.opener and command

    def plan_format_replica(self, step):
        return not self.model.database_lost and self.plan_format_hosts(step)

    def plan_replace_ranks(self, step):
        return self.plan_format_hosts(step, "--replace")

    def plan_renumber_ranks(self, step):
        return self.plan_format_hosts(step, "--new-rank")

    def destroying(self, *args):
        def command():
            result = self.dmg(*args)()
            if result.ok:
                self.opener = None
            return result
        return command

    def plan_force_format(self, step):
        return self.destroying("storage", "format", "--force", *(("-l", step["hosts"]) if step.get("hosts") else ()))

    def plan_erase_system(self, step):
        """The manual's procedure goes on with a format."""
        def command():
            result = self.destroying("system", "erase")()
            return self.dmg("storage", "format")() if result.ok else result
        return command


def ready_report(result):
    return envelope(result).get("response") or must(result, "dmg system health")
