"""Formats and restarts the engines that need it, or says how to."""
from typing import Dict, List, Set

from ..module_utils.programs import Failure, Host, Json, run_module
from ..module_utils.system import Health, Members, await_health, dmg, ranks_of, resolve, show_health

DOCUMENTATION = """
module: engines
short_description: Format new servers, and restart the engines that health names
description:
  - Runs on an administrator's host. C(report) says what it has done, and has the commands for what it has left.
  - It never formats a host that has a rank in the system, whose storage may merely be unmounted.
options:
  servers: {description: The C(hosts) of C(system_info)., type: dict, required: true}
  all_names: {description: The names of all servers of the inventory., type: list, elements: str, required: true}
  replicas: {description: The names of the replicas., type: list, elements: str, required: true}
  started: {description: The servers whose ranks are starting., type: list, elements: str, default: []}
  changing: {description: The servers whose engines get new settings., type: list, elements: str, default: []}
  format: {description: Format the servers that have no rank., type: bool, default: false}
  restart: {description: Run the rolling restart., type: bool, default: false}
  drain: {description: Give it C(--drain)., type: bool, default: false}
"""


class Engines:
    def __init__(self, host: Host) -> None:
        self.host = host
        self.params = host.params
        self.report: List[str] = []
        self.changed = False
        self.health = await_health(host, lambda health: health.answers)
        self.unformatted = self.health.unformatted
        self.members = Members(host, self.health.answers and not self.unformatted)
        self.servers: Dict[str, Json] = {server["name"]: self.members.describe(server["name"], server["addresses"])
                                         for server in self.params["servers"].values()}

    def names_of(self, option: str) -> List[str]:
        return [self.params["servers"][host]["name"] for host in self.params[option]]

    def change(self, *argv: str) -> None:
        self.changed = True
        self.report.append(f"{'Would run' if self.host.dry_run else 'Ran'}: dmg {' '.join(argv)}")
        if not self.host.dry_run:
            dmg(self.host, *argv)
            self.health = Health(self.host)
        elif not self.params["started"] and not any(server["maintenance"] for server in self.servers.values()):
            dmg(self.host, *(word for word in argv if word != "--wait"), "--dry-run")

    def await_started(self) -> None:
        ranks = [rank for name in self.names_of("started") if not self.servers[name]["maintenance"]
                 for rank in self.servers[name]["ranks"]]
        if ranks and not self.host.dry_run:
            answer = self.host.attempt("dmg", "system", "start", "--wait", "--ranks", ",".join(map(str, ranks)))
            self.health = Health(self.host)
            if not answer.ok:
                raise Failure(f"{answer.error}\n{answer.text}Health: {show_health(self.host)}")

    def check_one_system(self, new: List[str]) -> None:
        replicas = self.params["replicas"]
        if self.unformatted and not set(replicas) <= set(new):
            raise Failure("The first format needs all replicas. Leave out --limit.")
        for name in new:
            if not self.unformatted and name in replicas and not self.servers[name]["replica"]:
                raise Failure(f"The format of {name} could start a second system. "
                              "Add the host first, and put it into daos_replicas afterwards.")

    def format(self) -> None:
        new = [name for name, server in self.servers.items() if not server["address"]]
        if not new:
            return
        hosts = ",".join(new)
        if not self.params["format"]:
            self.report += [f"No rank yet: {hosts}. To see what a format erases: dmg storage format -l {hosts} "
                            "--dry-run", "If these hosts never had data, run site with -e daos_format=true"]
            return
        self.check_one_system(new)
        self.change("storage", "format", "-l", hosts, "--wait")
        if not self.unformatted:
            self.report.append(f"To let the existing pools use them: dmg system extend --hosts {hosts} --wait")
        self.unformatted = False

    def restart_ranks(self, ranks: Set[int]) -> None:
        argv = ["system", "rolling-restart", "--ranks", ",".join(map(str, sorted(ranks))),
                *["--drain"] * self.params["drain"]]
        if self.params["restart"]:
            self.change(*argv)
        else:
            self.report.append(f"Engines need a restart. Add -e daos_restart_engines=true, or: dmg {' '.join(argv)}")

    def restart(self) -> None:
        ours = {rank for server in self.servers.values() for rank in server["ranks"]}
        for entry in self.members.reservations:
            if entry["kind"] == "rolling_restart" and ranks_of(entry["ranks"]) <= ours:
                self.restart_ranks(ranks_of(entry["ranks"]))
                if self.host.dry_run or not self.params["restart"]:
                    return
        outdated = self.health.outdated_ranks()
        if self.host.dry_run:
            outdated.update(*(self.servers[name]["ranks"] for name in self.names_of("changing")))
        if outdated & ours:
            self.restart_ranks(outdated & ours)

    def name_unlisted(self) -> None:
        listed = {address for server in self.params["servers"].values() for address in server["addresses"]}
        unlisted = set(self.members.ranks).difference(listed, *map(resolve, self.params["all_names"]))
        if unlisted:
            hosts = ",".join(sorted(unlisted))
            self.report.append(f"Not in the inventory: {hosts}. Only to retire them: dmg system remove {hosts}")


def converge(host: Host) -> Json:
    engines = Engines(host)
    if engines.health.answers:
        engines.await_started()
        engines.format()
        engines.restart()
        engines.name_unlisted()
    return {"changed": engines.changed, "report": engines.report,
            "expected": sorted(engines.health.errors()) if engines.unformatted else []}


if __name__ == "__main__":
    NAMES = {"type": "list", "elements": "str", "required": True}
    OFF = {"type": "bool", "default": False}
    HOSTS = {"type": "list", "elements": "str", "default": []}
    run_module(converge, servers={"type": "dict", "required": True}, all_names=NAMES, replicas=NAMES, started=HOSTS,
               changing=HOSTS, format=OFF, restart=OFF, drain=OFF)
