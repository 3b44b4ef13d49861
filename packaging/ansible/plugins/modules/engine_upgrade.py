"""The steps with dmg in an upgrade of the engines."""
from typing import List, Set

from ..module_utils.programs import Answer, Failure, Host, Json, run_module
from ..module_utils.system import Health, await_health, dmg

DOCUMENTATION = """
module: engine_upgrade
short_description: Plan an upgrade of the engines, stop them for it, or start them
description:
  - Runs on an administrator's host. A plan changes nothing, and fails where the stop would.
  - It returns whether the upgrade C(is_due), whether it C(is_unfinished) after an earlier run, and whether it C(stops).
options:
  step: {description: What to do., choices: [plan, stop, start], required: true}
  selected: {description: The addresses of the servers of this run., type: list, elements: str, required: true}
  pending: {description: The addresses of those that get other packages., type: list, elements: str, default: []}
  new_servers: {description: The run upgrades servers before the stop., type: bool, default: false}
"""
# This attribute of the system tells the stop of an earlier run from one that an administrator wants to last.
MARK = "ansible_engine_upgrade"


class Upgrade:
    def __init__(self, host: Host) -> None:
        self.host = host
        self.members: List[Json] = [member for member in dmg(host, "system", "query")["members"] or []
                                    if member["state"] != "adminexcluded"]
        self.left_out = [member for member in self.members if member["addr"] not in host.params["selected"]]

    def plan(self, health: Health) -> Json:
        ids = {problem["id"] for problem in health.problems}
        pending = self.host.params["pending"]
        is_unfinished = (MARK in (dmg(self.host, "system", "get-attr")["attributes"] or {}) and
                         ("SYSTEM_STOPPED" in ids or any(member["state"] != "joined" for member in self.members)))
        is_due = bool(pending) or is_unfinished or "ENGINE_MIXED" in ids
        # A host that comes late gets the release of the others while they run.
        is_replaced = hosts_running(self.members).intersection(pending) if pending else "ENGINE_MIXED" in ids
        stops = is_due and (bool(is_replaced) or "SYSTEM_STOPPED" in ids)
        if stops:
            self.check_stop()
        return {"is_due": is_due, "is_unfinished": is_unfinished, "stops": stops}

    def check_stop(self) -> None:
        running = hosts_running(self.left_out)
        if running:
            raise Failure(f"All engines must stop together, but this run leaves out {', '.join(sorted(running))}. "
                          "Select all servers whose engines run.")
        answer = self.attempt_stop("--dry-run")
        if not (self.host.params["new_servers"] and "does not support" in answer.error):
            answer.checked()

    def attempt_stop(self, *options: str) -> Answer:
        """The stop fails for a host that is off, and is in effect all the same."""
        answer = self.host.attempt("dmg", "--json", "system", "stop", "--upgrade", *options)
        failed = {result["Rank"] for result in answer.response.get("Results") or [] if result["Errored"]}
        if failed and failed <= {member["rank"] for member in self.left_out}:
            answer.ok = True
        return answer

    def stop(self) -> None:
        self.attempt_stop("--dry-run").checked()
        dmg(self.host, "system", "set-attr", f"{MARK}:unfinished")
        self.host.warn(self.attempt_stop().checked())

    def start(self) -> None:
        ranks = ",".join(str(member["rank"]) for member in self.members if member not in self.left_out)
        dmg(self.host, "system", "start", "--wait", *["--ranks", ranks] * bool(self.left_out))
        if all(member["state"] == "joined" for member in self.left_out):
            self.host.run("dmg", "system", "del-attr", MARK)


def hosts_running(members: List[Json]) -> Set[str]:
    return {member["addr"] for member in members if member["state"] == "joined"}


def take_step(host: Host) -> Json:
    step = host.params["step"]
    health = await_health(host, lambda health: health.answers)
    if health.unformatted:
        return {"is_due": bool(host.params["pending"]), "is_unfinished": False, "stops": False}
    upgrade = Upgrade(host)
    if step == "plan":
        return upgrade.plan(health)
    if not host.dry_run:
        (upgrade.stop if step == "stop" else upgrade.start)()
    return {"changed": True}


if __name__ == "__main__":
    run_module(take_step, step={"choices": ["plan", "stop", "start"], "required": True},
               selected={"type": "list", "elements": "str", "required": True},
               pending={"type": "list", "elements": "str", "default": []},
               new_servers={"type": "bool", "default": False})
